import type Docker from 'dockerode';
import type { ContainerView, ImageView } from '../api/docker-api.ts';
import { cloneOf } from '../clone/container-clone.ts';
import { HOOK_LABEL } from './instances.ts';

/** Settings that Docker rejects for a container that shares another's network namespace. */
const OF_THE_NETWORK = { Dns: [], DnsOptions: [], DnsSearch: [], ExtraHosts: [], Links: [] };

/**
 * The container for one hook: a clone of the node with another command. It shares the network namespace of a running
 * node. Otherwise it joins the same network, without the node's names and addresses. It has no published ports, no
 * restart policy and none of the node's labels, so that no tool mistakes it for the node. Pure.
 * @param step.command program and arguments, as the container sees them
 */
export function stepContainer(step: {
  readonly node: ContainerView;
  readonly image: ImageView;
  readonly name: string;
  readonly command: readonly string[];
}): Docker.ContainerCreateOptions {
  const { node, image, name } = step;
  const [program = '', ...args] = step.command;
  const { create } = cloneOf({ container: node, oldImage: image, image: node.Image });
  const { Hostname: _host, Domainname: _domain, MacAddress: _mac, NetworkingConfig: _net, ...carried } = create;
  const shares = node.State.Running && !['host', 'none'].includes(node.HostConfig.NetworkMode);
  const isGuest = node.HostConfig.NetworkMode.startsWith('container:');
  return {
    ...carried,
    name,
    Entrypoint: [program],
    Cmd: args,
    Labels: { [HOOK_LABEL]: node.Name.replace(/^\//, '') },
    ExposedPorts: {},
    Healthcheck: { Test: ['NONE'] },
    OpenStdin: false,
    Tty: false,
    HostConfig: {
      ...carried.HostConfig,
      ...(shares && !isGuest && { ...OF_THE_NETWORK, NetworkMode: `container:${node.Id}` }),
      PortBindings: {},
      PublishAllPorts: false,
      AutoRemove: false,
      LogConfig: { Type: 'json-file', Config: {} },
    },
  };
}
