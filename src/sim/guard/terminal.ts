/** What Node's modules for terminals would take from the real machine. No simulated process has a terminal. */
import type { Call } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import { builtin, classPrototype, eachRule, prototypeOf, type Rule, rules, through } from './gate.js';
import type { Section } from './swap.js';

const NO_TERMINAL = 'write to process.stdout, and read from process.stdin: a simulated process has no terminal';

const allowed = (api: string, serve: (call: Call) => unknown): Rule => ({ kind: 'allowed', api, remedy: NO_TERMINAL, serve });
const refusedIn = (module: string, names: readonly string[]): Record<string, Rule> =>
  eachRule(names, (name) => ({ kind: 'refused', api: `${module}.${name}`, remedy: NO_TERMINAL }));

/** Packages for colors call it on the prototype. By default it reads the variables of the tool's process. */
const getColorDepth = allowed('tty.WriteStream.getColorDepth', ({ original, receiver, args: [env = {}] }) =>
  through(original, receiver, [env], undefined),
);

const hasColors = allowed('tty.WriteStream.hasColors', ({ original, receiver, args: [count, env] }) => {
  const args = typeof count === 'object' ? [count] : [count ?? 16, env ?? {}];
  return through(original, receiver, args, undefined);
});

interface LineReader {
  readonly crlfDelay: number;
  [key: symbol]: unknown;
}

const keyIn = (target: object | undefined, description: string): symbol =>
  Object.getOwnPropertySymbols(target ?? {}).find((key) => key.description === description) ?? Symbol(description);

const readerPrototype = (): object | undefined => prototypeOf(classPrototype('readline', 'Interface'));
const returnMillis = new Attached<LineReader, number>();

/** A line feed joins the carriage return of the last chunk only within `crlfDelay`, which Node measures on the real clock. */
const takeChunk = allowed('readline.Interface.write', ({ ambient, original, receiver, args }) => {
  const reader = receiver as LineReader;
  const sawReturnAt = keyIn(reader, '_sawReturnAt');
  const now = ambient.monotonicMicros() / 1_000;
  if (reader[sawReturnAt]) reader[sawReturnAt] = now - (returnMillis.get(reader) ?? now) <= reader.crlfDelay ? Number.POSITIVE_INFINITY : 0;
  returnMillis.set(reader, now);
  return through(original, receiver, args, undefined);
});

export const terminalSections: readonly Section[] = [
  rules('tty.WriteStream.prototype', () => classPrototype('tty', 'WriteStream'), { getColorDepth, hasColors }),
  rules('tty', () => builtin('tty'), { isatty: allowed('tty.isatty', () => false), ...refusedIn('tty', ['ReadStream', 'WriteStream']) }),
  rules('readline.Interface.prototype', () => classPrototype('readline', 'Interface'), { _normalWrite: takeChunk }),
  {
    name: 'the base of readline.Interface',
    locate: readerPrototype,
    entries: (target) => rules('', () => target, { [keyIn(target, '_normalWrite')]: takeChunk }).entries(target),
  },
];
