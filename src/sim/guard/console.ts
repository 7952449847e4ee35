/**
 * `console` stays allowed, because it helps to understand a failing run. While it prints, it may use the real world (timestamps of
 * `console.time`, a test runner that forwards the output). Nothing of that returns to the program.
 */
import { withoutSecrets } from '../../core/secrets/known-secrets.js';
import { functionKeys, globalObject, NOT_PROVIDED, type Rule, ruled, through, unguarded } from './gate.js';
import type { Section } from './swap.js';

const PRINTING: ReadonlySet<string> = new Set(['debug', 'error', 'info', 'log', 'trace', 'warn']);

/** The text that the call prints, as `util.format` makes it. */
const textOf = (args: readonly unknown[]): string => globalThis.process.getBuiltinModule('util').format(...args);

const using: Rule = {
  kind: 'allowed',
  api: 'console',
  remedy: 'use platform.tracer.emit',
  serve: ({ original, receiver, args, newTarget }) => unguarded(() => through(original, receiver, args, newTarget)),
};

const printing = (key: string): Rule => ({
  ...using,
  serve(call) {
    const { ambient, args } = call;
    // Formatting calls `toString` and custom inspection of the program, so it is guarded, and the real console gets only the text.
    const text = textOf(args);
    const isPrinted = ambient.print?.(text, key === 'error' || key === 'warn') ?? true;
    return isPrinted ? using.serve({ ...call, args: args.length === 0 ? [] : [unguarded(() => withoutSecrets(text))] }) : undefined;
  },
});

/** These format or keep state, for which the environment gives each process a console of its own. */
export const FORMATTING = [
  'assert',
  'count',
  'countReset',
  'dir',
  'dirxml',
  'group',
  'groupCollapsed',
  'groupEnd',
  'table',
  'time',
  'timeEnd',
  'timeLog',
] as const;

const formatting = (key: string): Rule => ({
  ...using,
  serve(call) {
    const { provide } = call.ambient;
    const provided = provide === undefined ? NOT_PROVIDED : provide(`console.${key}`, call);
    return provided === NOT_PROVIDED ? using.serve(call) : provided;
  },
});

const ruleOf = (key: string): Rule => (PRINTING.has(key) ? printing(key) : FORMATTING.some((one) => one === key) ? formatting(key) : using);

export const consoleSection: Section = {
  name: 'console',
  locate: () => globalObject('console'),
  entries: (target) => functionKeys(target).map((key) => ruled(target, key, ruleOf(key))),
};
