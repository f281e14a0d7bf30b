import { stepsOf } from './expression-cost.ts';
import { childrenOf, constantOf, type Expr, functionOf } from './expression-tree.ts';

/**
 * Variables of an expression. `metrics.NAME` is the value of a metric with exactly one series; one with several has no
 * single value and is absent there. `series.NAME` is the list of all its series, each with `labels` and `value`.
 * `metrics['NAME{label="value"}']` selects by labels, and so does `series[…]`.
 */
const VARIABLES: readonly string[] = ['metrics', 'series'];

/** The assumed length of a list whose length only a reading shows, such as the series of a metric. */
const ASSUMED_LENGTH = 10;

/** What a CEL syntax tree says about the metrics that it reads. */
export interface ExpressionSyntax {
  /** Free names other than the variables. */
  readonly unknownNames: readonly string[];
  /** Every selector that it mentions, sorted. */
  readonly selectors: readonly string[];
  /** Those without which it cannot be true, and whose absence it does not test for. */
  readonly required: readonly string[];
  /** Those that it uses as a boolean or a string, although every metric is a number. */
  readonly nonNumeric: readonly string[];
  /** An estimate of the operations in one evaluation. */
  readonly steps: number;
}

/** @param isCondition its result must be a boolean */
export function readSyntax(root: Expr, isCondition: boolean): ExpressionSyntax {
  const all = descendants(root);
  const selectorsOf = (some: readonly Expr[]) => [...new Set(some.flatMap((one) => selectorOf(one) ?? []))].sort();
  const tested = selectorsOf(all.filter(isPresenceTest));
  const testsMembership = all.some((one) => functionOf(one) === '@in' && childrenOf(one).some(isVariable));
  const listLengths = all.map(({ exprKind }) => (exprKind.case === 'listExpr' ? exprKind.value.elements.length : 0));
  return {
    steps: stepsOf(
      root,
      listLengths.reduce((a, b) => Math.max(a, b), ASSUMED_LENGTH),
    ),
    unknownNames: freeNames(root).filter((name) => !VARIABLES.includes(name)),
    selectors: selectorsOf(all),
    required: testsMembership ? [] : [...new Set(required(root, true))].filter((one) => !tested.includes(one)).sort(),
    nonNumeric: selectorsOf(
      [...(isCondition ? [root] : []), ...all.flatMap(nonNumericOperands)].filter((one) => !isPresenceTest(one)),
    ),
  };
}

function descendants(expr: Expr): Expr[] {
  return [expr, ...childrenOf(expr).flatMap(descendants)];
}

function freeNames(expr: Expr): string[] {
  const { exprKind } = expr;
  if (exprKind.case === 'identExpr') return [exprKind.value.name];
  const bound = exprKind.case === 'comprehensionExpr' ? [exprKind.value.iterVar, exprKind.value.accuVar] : [];
  return childrenOf(expr)
    .flatMap(freeNames)
    .filter((name) => !bound.includes(name));
}

/**
 * CEL's `&&` and `||` ignore an operand that fails if the other one decides the result.
 * @param mustBeTrue only a result of true is of interest, for which `&&` needs both operands
 */
function required(expr: Expr, mustBeTrue: boolean): string[] {
  const selector = selectorOf(expr);
  if (selector !== null) return [selector];
  const name = functionOf(expr);
  const isLogical = name === '_&&_' || name === '_||_';
  const parts = childrenOf(expr).map((child) => required(child, mustBeTrue && isLogical));
  const [first = [], second = first, third = first] = parts;
  if (expr.exprKind.case === 'comprehensionExpr') return first;
  if (name === '_?_:_') return [...first, ...second.filter((one) => third.includes(one))];
  if (name === '_||_' || (name === '_&&_' && !mustBeTrue)) return first.filter((one) => second.includes(one));
  return parts.flat();
}

function nonNumericOperands(expr: Expr): Expr[] {
  const name = functionOf(expr);
  const operands = childrenOf(expr);
  if (name === '!_' || name === '_&&_' || name === '_||_') return operands;
  if (name === '_?_:_') return operands.slice(0, 1);
  const isOtherType = (one: Expr) => ['boolValue', 'stringValue'].includes(constantOf(one)?.case ?? '');
  return (name === '_==_' || name === '_!=_') && operands.some(isOtherType) ? operands : [];
}

/** NAME of `metrics.NAME`, `has(metrics.NAME)` and `metrics["NAME"]`, and the same of `series`. */
function selectorOf(expr: Expr): string | null {
  const [operand, index] = childrenOf(expr);
  if (operand === undefined || !isVariable(operand)) return null;
  if (expr.exprKind.case === 'selectExpr') return expr.exprKind.value.field;
  const constant = index && functionOf(expr) === '_[_]' ? constantOf(index) : undefined;
  return constant?.case === 'stringValue' ? constant.value : null;
}

function isPresenceTest({ exprKind }: Expr): boolean {
  return exprKind.case === 'selectExpr' && exprKind.value.testOnly;
}

function isVariable({ exprKind }: Expr): boolean {
  return exprKind.case === 'identExpr' && VARIABLES.includes(exprKind.value.name);
}
