/** What Node does with its command line, as far as a simulated process can. */
import { posix } from 'node:path';
import type { RunningProcess } from '../../core/environment.js';
import { refusalOf } from '../refusals.js';
import type { Preload, Script } from './family.js';

/** Flags that tune the engine, the debugger or warnings, or switch on what is always on here. */
const WITHOUT_EFFECT =
  /^--(?:max[-_].*[-_]size|stack[-_](?:size|trace[-_]limit)|inspect.*|no-warnings|no-deprecation|trace-.*|disable-warning|enable-source-maps|experimental-(?:strip|transform)-types)(?:=|$)/;
/** TypeScript needs no hook here. */
const TYPESCRIPT_HOOK = /^(?:tsx|ts-node)(?:\/|$)/;
/** It decides which requests get status 431. A child may start with it, but not unnoticed. */
const HEADER_LIMIT = /^--max[-_]http[-_]header[-_]size/;
const WITH_VALUE = /^(?:-r|--require|--import|-e|--eval)(?==|$)/;

export interface CommandLine {
  readonly execArgv: readonly string[];
  readonly preloads: readonly Preload[];
  readonly source: string | undefined;
  /** The script and its arguments. */
  readonly rest: readonly string[];
}

function noteIgnored(running: RunningProcess, place: string, flag: string): void {
  running.caveat({
    id: `node-options/${flag}`,
    text: `${place} of ${running.platform.node} has the flag ${flag}, which is not simulated. The program ran without it.`,
  });
}

function parse(words: readonly string[], unsupported: (flag: string) => void): CommandLine {
  const rest = [...words];
  const required: Preload[] = [];
  const imported: Preload[] = [];
  let source: string | undefined;
  while (rest[0]?.startsWith('-') === true && rest[0] !== '--') {
    const word = rest.shift() ?? '';
    if (WITHOUT_EFFECT.test(word) && !HEADER_LIMIT.test(word)) continue;
    const [flag] = WITH_VALUE.exec(word) ?? [];
    if (flag === undefined) {
      unsupported(word);
      continue;
    }
    const value = word === flag ? (rest.shift() ?? '') : word.slice(flag.length + 1);
    if (flag === '-e' || flag === '--eval') source = value;
    else if (TYPESCRIPT_HOOK.test(value)) continue;
    else if (flag === '--import') imported.push({ specifier: value, manner: 'import' });
    else required.push({ specifier: value, manner: 'require' });
  }
  const preloads = [...required, ...imported];
  return { execArgv: words.slice(0, words.length - rest.length), preloads, source, rest: rest[0] === '--' ? rest.slice(1) : rest };
}

/** Throws the refusal of a flag that cannot be followed. */
export function commandLineOf(running: RunningProcess, words: readonly string[]): CommandLine {
  return parse(words, (flag) => {
    if (!HEADER_LIMIT.test(flag)) throw refusalOf(running, `the flag ${flag} of node`);
    noteIgnored(running, 'A child', flag);
  });
}

/** The modules that a value of `NODE_OPTIONS` preloads. It is often copied from production, so a flag that cannot be followed is only a caveat. */
export function preloadsIn(running: RunningProcess, options: string): readonly Preload[] {
  const words = (options.match(/(?:"[^"]*"|[^\s"])+/g) ?? []).map((word) => word.replaceAll('"', ''));
  const { preloads, rest } = parse(words, (flag) => noteIgnored(running, 'NODE_OPTIONS', flag));
  // The value of an unknown flag ends the flags of a command line.
  return rest.length === 0
    ? preloads
    : [
        ...preloads,
        ...preloadsIn(
          running,
          rest
            .slice(1)
            .map((word) => `"${word}"`)
            .join(' '),
        ),
      ];
}

/** The script of a command line, and `process.argv` from its second entry. */
export function scriptOf({ preloads, source, rest }: CommandLine, directory: string): readonly [Script, readonly string[]] | undefined {
  if (source !== undefined) return [{ main: { source, name: '[eval]' }, preloads }, rest];
  if (rest[0] === undefined) return undefined;
  const path = posix.resolve(directory, rest[0]);
  return [{ main: { path }, preloads }, [path, ...rest.slice(1)]];
}
