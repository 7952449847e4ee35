/** Packages hide `import()` from compilers in strings for `Function` or `eval`. Node's own loader would get those, and share their modules among all hosts. */
import type MagicString from 'magic-string';
import type { Expression, ParseResult } from 'oxc-parser';
import { loading } from '../../sim/guard/gate.js';
import { library } from './libraries.js';

/** The name of a module's own `import()` in its rewritten text. */
export const IMPORT = '$kelpieImport';
/** As in `new Function('name', 'return import(name)')`. */
const HIDING_FUNCTION = /(?<![\w$.])Function(?=\(\s*(?:(["'`])[\w$, ]*\1\s*,\s*)*["'`]return\b[^"'`]*\bimport\()/g;
const EVAL = /(?<![\w$.])eval\s*[()]/;

/** Whether the code has to be parsed for its imports. */
export const mayImport = (code: string): boolean => /\bimport\s*\(/.test(code);

const isEval = (callee: Expression | undefined): boolean => callee?.type === 'Identifier' && callee.name === 'eval';

/** As in `(0, eval)(code)`. */
function isIndirectEval(callee: Expression): boolean {
  if (callee.type === 'ParenthesizedExpression') return isIndirectEval(callee.expression);
  return callee.type === 'SequenceExpression' && isEval(callee.expressions.at(-1));
}

/** Leads the strings through the functions of `withHiddenImports`. A direct `eval` stays one, so its code still sees the variables around it. */
export function revealImports(code: string, parsed: ParseResult, text: MagicString): void {
  for (const { index } of code.matchAll(HIDING_FUNCTION)) text.update(index, index + 'Function'.length, `${IMPORT}.Function`);
  if (!EVAL.test(code) || !mayImport(code)) return;
  const visitor = new (library('oxc-parser').Visitor)({
    CallExpression({ callee, arguments: [first] }) {
      if (first === undefined || first.type === 'SpreadElement') return;
      if (isEval(callee)) text.prependRight(first.start, `${IMPORT}.code(`).appendLeft(first.end, ')');
      else if (isIndirectEval(callee)) text.prependRight(callee.start, `${IMPORT}.evalOr(`).appendLeft(callee.end, ')');
    },
  });
  visitor.visit(parsed.program);
}

/** What does not parse stays, so that `eval` throws its own error. */
function ownCode(code: unknown): unknown {
  if (typeof code !== 'string' || !mayImport(code)) return code;
  const { dynamicImports } = loading(() => library('oxc-parser').parseSync('eval.js', code, { sourceType: 'script' }).module);
  const lastFirst = dynamicImports.map(({ start }) => start).sort((a, b) => b - a);
  return lastFirst.reduce((rest, start) => rest.slice(0, start) + IMPORT + rest.slice(start + 'import'.length), code);
}

type OwnImport = (specifier: unknown, options?: unknown) => Promise<object>;

/** The value of `body` in the global scope, where `import()` is this one. */
function valueWith(ownImport: OwnImport, body: string, code?: unknown): unknown {
  // oxlint-disable-next-line typescript/no-implied-eval -- the program has asked for exactly this
  return (Function(IMPORT, `return ${body}`) as (...given: readonly unknown[]) => unknown)(ownImport, code);
}

/** A module's `import()` with the functions that its rewritten text calls. */
export const withHiddenImports = (ownImport: OwnImport): OwnImport =>
  Object.assign(ownImport, {
    code: ownCode,
    Function: function hiding(...parts: readonly string[]): unknown {
      const body = (parts.at(-1) ?? '').replace(/\bimport\(/g, `${IMPORT}(`);
      return valueWith(ownImport, `function(${parts.slice(0, -1).join()}){${body}}`);
    },
    evalOr: (usual: (code: unknown) => unknown) => (code: unknown) => {
      const own = ownCode(code);
      return own === code ? usual(code) : valueWith(ownImport, 'eval(arguments[1])', own);
    },
  });
