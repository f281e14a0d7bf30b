import { childrenOf, constantOf, type Expr, functionOf } from './expression-tree.ts';

const CHARACTERS_PER_STEP = 64;

/**
 * Upper estimates for an expression. Sizes are in steps. They matter because a loop can double a value, as in
 * `map(x, x + x)`, and a chain of thirty such loops takes few operations but gigabytes.
 */
interface Cost {
  readonly steps: number;
  /** Of the whole value. */
  readonly size: number;
  /** The number of items, if the value is a list. */
  readonly length: number;
  /** Of the largest item, if the value is a list. */
  readonly itemSize: number;
}

/** A loop's result so far. Its items are counted once per round instead. */
const ACCUMULATOR: Cost = { steps: 1, size: 0, length: 0, itemSize: 0 };

/**
 * An estimate of the operations in one evaluation.
 * @param unknownLength the length to assume for a list that is not written out
 */
export function stepsOf(root: Expr, unknownLength: number): number {
  return costOf(root, new Map(), unknownLength).steps;
}

function costOf(expr: Expr, variables: ReadonlyMap<string, Cost>, unknownLength: number): Cost {
  const { exprKind } = expr;
  const bound = exprKind.case === 'identExpr' ? variables.get(exprKind.value.name) : undefined;
  if (bound !== undefined) return bound;
  if (exprKind.case === 'comprehensionExpr') return loopCost(expr, exprKind.value, variables, unknownLength);
  const parts = childrenOf(expr).map((child) => costOf(child, variables, unknownLength));
  const steps = 1 + sum(parts, 'steps');
  if (exprKind.case === 'listExpr' || exprKind.case === 'structExpr') {
    return { steps, size: sum(parts, 'size'), length: parts.length, itemSize: most(parts, 'size') };
  }
  const itemSize = most(parts, 'itemSize');
  if (functionOf(expr) === '_+_') return { steps, size: sum(parts, 'size'), length: sum(parts, 'length'), itemSize };
  const length = Math.max(unknownLength, most(parts, 'length'), itemSize);
  return { steps, size: Math.max(literalSize(expr), most(parts, 'size')), length, itemSize };
}

function loopCost(
  loop: Expr,
  { iterVar, accuVar }: { readonly iterVar: string; readonly accuVar: string },
  variables: ReadonlyMap<string, Cost>,
  unknownLength: number,
): Cost {
  const [list = loop, ...body] = childrenOf(loop);
  const { steps, length, itemSize: size } = costOf(list, variables, unknownLength);
  const item = { steps: size, size, length: Math.max(unknownLength, size), itemSize: size };
  const inner = new Map(variables).set(iterVar, item).set(accuVar, ACCUMULATOR);
  const parts = body.map((part) => costOf(part, inner, unknownLength));
  return {
    steps: 1 + steps + length * sum(parts, 'steps'),
    size: length * most(parts, 'size'),
    length,
    itemSize: most(parts, 'itemSize'),
  };
}

function literalSize(expr: Expr): number {
  const constant = constantOf(expr);
  const isText = constant?.case === 'stringValue' || constant?.case === 'bytesValue';
  return isText ? Math.ceil(constant.value.length / CHARACTERS_PER_STEP) : 1;
}

function sum(costs: readonly Cost[], of: keyof Cost): number {
  return costs.reduce((total, cost) => total + cost[of], 0);
}

function most(costs: readonly Cost[], of: keyof Cost): number {
  return costs.reduce((largest, cost) => Math.max(largest, cost[of]), 1);
}
