/** `process.emitWarning` of one process. */
import { wrongType } from '../fs/errors.js';

type Warning = Error & { code?: unknown; detail?: unknown };

function warningOf(given: unknown, second: unknown, third: unknown): Warning {
  const isOptions = typeof second === 'object' && second !== null && !Array.isArray(second);
  const { type, code, detail } = (isOptions ? second : { type: second, code: third }) as Readonly<Record<string, unknown>>;
  // A function in either place is the constructor at which the stack ends.
  const [name, id] = typeof type === 'function' ? [] : [type, typeof code === 'function' ? undefined : code];
  if (name !== undefined && typeof name !== 'string') throw wrongType('type', 'of type string', name);
  if (id !== undefined && typeof id !== 'string') throw wrongType('code', 'of type string', id);
  if (given instanceof Error) return given;
  if (typeof given !== 'string') throw wrongType('warning', 'of type string or an instance of Error', given);
  const fields = { ...(id === undefined ? {} : { code: id }), ...(typeof detail === 'string' ? { detail } : {}) };
  return Object.assign(new Error(given), { name: name === undefined || name === '' ? 'Warning' : name }, fields);
}

/** Returns `emitWarning`, and adds the listener that prints. */
export function warningsOf(process: NodeJS.Process): (warning: unknown, type?: unknown, code?: unknown) => void {
  process.on('warning', (warning: Warning) => {
    if (!(warning instanceof Error) || process.env['NODE_NO_WARNINGS'] === '1') return;
    const [code, detail] = [warning.code, warning.detail].map((field) => (typeof field === 'string' ? field : undefined));
    const head = `(node:${process.pid}) ${code === undefined ? '' : `[${code}] `}`;
    process.stderr.write(`${head}${warning.name}: ${warning.message}\n${detail === undefined ? '' : `${detail}\n`}`);
  });
  return (given, type, code) => {
    const warning = warningOf(given, type, code);
    const isDeprecation = warning.name === 'DeprecationWarning';
    if (isDeprecation && process.noDeprecation === true) return;
    process.nextTick(() => {
      if (isDeprecation && process.throwDeprecation) throw warning;
      process.emit('warning', warning);
    });
  };
}
