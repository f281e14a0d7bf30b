import type { ChainView } from '@hoodcloud/contracts/http/chains';
import { Ago } from './ago.tsx';
import { StatusMark } from './status-mark.tsx';

/** The highest block height of a chain's nodes, when it last advanced, and whether the chain has halted. */
export function ChainHeight({ chain }: { readonly chain: ChainView }) {
  const { best_height: height, height_grew_at: at, halted } = chain;
  if (height === null) return <>not reported by any node</>;
  return (
    <>
      {halted && <StatusMark status="critical" text="halted at " />}
      {height.toLocaleString('en')}, advanced <Ago at={at} />
    </>
  );
}
