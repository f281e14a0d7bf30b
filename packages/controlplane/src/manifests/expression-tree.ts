import type { parse } from '@bufbuild/cel';

/** A node of a CEL syntax tree. */
export type Expr = NonNullable<ReturnType<typeof parse>['expr']>;

export function childrenOf({ exprKind }: Expr): Expr[] {
  const present = (...some: (Expr | undefined)[]) => some.filter((one) => one !== undefined);
  switch (exprKind.case) {
    case 'selectExpr':
      return present(exprKind.value.operand);
    case 'callExpr':
      return present(exprKind.value.target, ...exprKind.value.args);
    case 'listExpr':
      return exprKind.value.elements;
    case 'structExpr':
      return exprKind.value.entries.flatMap(({ keyKind, value }) =>
        present(keyKind.case === 'mapKey' ? keyKind.value : undefined, value),
      );
    case 'comprehensionExpr': {
      const { iterRange, accuInit, loopCondition, loopStep, result } = exprKind.value;
      return present(iterRange, accuInit, loopCondition, loopStep, result);
    }
    default:
      return [];
  }
}

export function functionOf({ exprKind }: Expr): string | null {
  return exprKind.case === 'callExpr' ? exprKind.value.function : null;
}

export function constantOf({ exprKind }: Expr) {
  return exprKind.case === 'constExpr' ? exprKind.value.constantKind : undefined;
}

/** Stops at the limit, so it is safe on a tree that would overflow the stack. */
export function isDeeperThan(expr: Expr, levels: number): boolean {
  return levels === 0 || childrenOf(expr).some((child) => isDeeperThan(child, levels - 1));
}
