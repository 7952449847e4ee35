import fc from 'fast-check';
import { expect, test } from 'vitest';
import yargs from 'yargs';
import { runCommand } from './run.js';

const read = (args: readonly string[]) => runCommand.readPlain?.(args);

function readByYargs(args: readonly string[]) {
  const all = runCommand
    .builder(
      yargs([...args])
        .strict()
        .exitProcess(false)
        .fail(false),
    )
    .parseSync();
  return Object.fromEntries(Object.keys(runCommand.flags).map((name) => [name, all[name]]));
}

test('usual arguments are read without yargs', () => {
  expect(read(['--seed', '007', '--fault', 'a', '--json', '--fault=b'])).toMatchObject({
    seed: '007',
    fault: ['a', 'b'],
    json: true,
    verbose: false,
    color: true,
    scenario: undefined,
  });
});

test.each(['--help', '--no-color', '--twin', '--seed', '--seed 1 --seed 2', '--fault a b', '--json false', '--trace -', '--seed='])(
  '%s is left to yargs',
  (line) => expect(read(line.split(' '))).toBeUndefined(),
);

test('whatever is read without yargs is read as yargs reads it', () => {
  const flag = fc.constantFrom(...Object.keys(runCommand.flags).map((name) => `--${name}`));
  const value = fc.constantFrom('1', '0x10', '1e3', 'true', 'false', 'a b', 'a=b', 'a.b', '"a"', "'a'", '', ' ', '-1', '--', 'run', 'help');
  const part = fc.oneof(
    fc.tuple(flag),
    fc.tuple(flag, value),
    fc.tuple(flag, value).map((pair) => [pair.join('=')]),
  );
  let compared = 0;
  fc.assert(
    fc.property(fc.array(part, { maxLength: 3 }), (parts) => {
      const plain = read(parts.flat());
      if (plain === undefined) return;
      compared++;
      expect(plain).toEqual(readByYargs(parts.flat()));
    }),
    { seed: 1, numRuns: 3_000 },
  );
  expect(compared).toBeGreaterThan(500);
});
