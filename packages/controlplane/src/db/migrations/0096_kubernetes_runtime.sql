-- A component may be a container of a pod.
alter table node_components
  drop constraint node_components_runtime_type_check,
  add constraint node_components_runtime_type_check
    check (runtime_type in ('systemd', 'docker', 'process', 'kubernetes'));
