import { expect, test } from 'vitest';
import { meaningsOf, problemsOfMeanings } from './meanings.js';

const DECLARATION = `interface Options {
    /** Rejects unknown options. */
    readonly strict?: boolean;
    wait(options: {
        readonly ms: number;
    }): void;
}`;

function problemsAfter(from: string, to: string, listed: readonly string[] = []) {
  const then = { name: 'Options', text: 'The options.', declaration: DECLARATION };
  const now = { ...then, text: then.text.replace(from, to), declaration: DECLARATION.replace(from, to) };
  const problems = problemsOfMeanings(meaningsOf([then]), meaningsOf([now]), listed);
  return problems.map((problem) => problem.split('\n')[0]);
}

test.each([
  ['a second meaning', 'options. */', 'options, and crashes. */', ['changed: Options.strict']],
  ['another type', 'ms: number', 'ms: string', ['changed: Options.wait']],
  ['an overload', '}): void;', '}): void;\n    wait(): void;', ['changed: Options.wait']],
  ['a removed member', 'strict?', 'exact?', ['changed: Options.strict']],
  ['another description of the export', 'The options.', 'Some options.', ['changed: Options']],
  ['a new member', '    wait', '    /** New. */\n    readonly more?: 1;\n    wait', []],
  ['other line breaks', '/** Rejects unknown options. */', '/**\n     * Rejects unknown\n     * options.\n     */', []],
])('%s', (_what, from, to, problems) => expect(problemsAfter(from, to)).toEqual(problems));

test('the list must name exactly what has changed', () => {
  expect(problemsAfter('ms: number', 'ms: string', ['Options.wait'])).toEqual([]);
  expect(problemsAfter('', '', ['Options.wait'])).toEqual(['listed as changed, but is as it was: Options.wait']);
});

test('a release without exports compares nothing', () => expect(problemsOfMeanings(new Map(), new Map(), [])).toHaveLength(1));
