/** The contract of every command's help, and the messages for what is missing. */
import { describe, expect, test, vi } from 'vitest';
import { EXIT, PROFILES, type Run } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { DRAWN_STRATEGIES } from '../../cases/draw.js';
import type { NamedCommand } from '../command.js';
import { COMMANDS } from '../commands.js';
import { nameOf, parserOf } from '../parser.js';
import { exitCodeOf } from '../tlc-flags.js';

const SCREEN_LINES = 30;

async function printed(line: string, columns?: number): Promise<string> {
  const parser = await parserOf(line.split(' ').filter(Boolean), columns);
  const lines: string[] = [];
  const log = vi.spyOn(console, 'log').mockImplementation((text: string) => void lines.push(text));
  try {
    await parser.parseAsync();
  } finally {
    log.mockRestore();
  }
  return lines.join('\n');
}

const widthOf = (text: string) => Math.max(...text.split('\n').map(({ length }) => length));
const flagsIn = (text: string) => [...text.matchAll(/^ {2,6}(?:-\w, )?--([\w-]+)/gm)].map(([, flag]) => flag);
const examplesIn = (text: string) => text.split('Examples:\n')[1]?.match(/^ {2}kelpie-dst /gm) ?? [];

const commands: (readonly [string, NamedCommand])[] = [];
for (const [name, { load, ...entry }] of Object.entries(COMMANDS)) {
  const named = { ...entry, ...(await load()) };
  commands.push([name, named], ...(named.subcommands ?? []).map((one) => [`${name} ${nameOf(one)}`, one] as const));
}

describe.each(commands)('%s', (name, { command, flags, help }) => {
  test('has each flag in one group, and in the full help', async () => {
    const grouped = Object.values(help.groups).flat();
    expect(grouped.toSorted()).toEqual(Object.keys(flags).toSorted());
    const full = await printed(`${name} --help-all`);
    expect(flagsIn(full)).toEqual([...grouped, 'help', 'help-all', 'version']);
    expect(full).not.toContain('Options:');
    for (const [words] of help.examples) expect(full).toContain(`kelpie-dst ${words}`);
  });

  test('has a short help that fits a screen, and says how to see the rest', async () => {
    const short = await printed(`${name} --help`);
    expect(short.split('\n').length).toBeLessThanOrEqual(SCREEN_LINES);
    expect(widthOf(short)).toBeLessThanOrEqual(100);
    expect(widthOf(await printed(`${name} --help`, 80))).toBeLessThanOrEqual(80);
    expect(new Set(flagsIn(short))).toEqual(new Set(help.common));
    expect([2, 3]).toContain(examplesIn(short).length);
    expect(short).not.toMatch(/\b(?:pct|pos|triples|profile|chaos|swarm|guided)\b/);
    if (help.common.length < Object.keys(flags).length) expect(short).toContain('--help-all');
  });

  test('has the same help for -h and after the word help', async () => {
    const short = await printed(`${name} --help`);
    expect(await printed(`${name} -h`)).toBe(short);
    expect(await printed(`help ${name}`)).toBe(short);
    expect(await printed(`help ${name} --help-all`)).toBe(await printed(`${name} --help-all`));
  });

  if (command.includes('<')) {
    test('says which argument is missing', async () => {
      await expect(printed(name)).rejects.toThrow(new RegExp(`^${name} needs \\w.*\\nFor example: kelpie-dst ${name} \\S`));
    });
  }
});

test('the help of the program fits a screen of 80 columns, and begins with Kelpie and its checks', async () => {
  const help = await printed('--help');
  expect(help.split('\n').length).toBeLessThanOrEqual(SCREEN_LINES);
  expect(widthOf(help)).toBeLessThanOrEqual(80);
  expect(help).toMatch(/Kelpie[^]*invariants[^]*TLC[^]*^Find bugs +run [^]*^Reproduce +replay [^]*^Set up +init [^]*^Advanced +spec /m);
  for (const name of Object.keys(COMMANDS)) expect(help).toContain(`  ${name}  `);
  expect(help).toContain('kelpie-dst run --seed 42 --tlc');
  expect(await printed('help')).toBe(help);
  expect(await printed('-h')).toBe(help);
  expect(flagsIn(await printed('run --help'))).toEqual(expect.arrayContaining(['seed', 'tlc']));
});

test('the full help names every profile and strategy', async () => {
  const { profile, strategy } = (await COMMANDS['run'].load()).flags;
  for (const word of PROFILES) expect(profile.describe).toMatch(new RegExp(` ${word}[ ,]`));
  for (const word of DRAWN_STRATEGIES) expect(strategy.describe).toMatch(new RegExp(` ${word}[ ,]`));
});

test.each([
  ['', /^no command is given; choose one:\n\nFind bugs +run /],
  ['spec', /^no command of spec is given; choose one of check, coverage, trace, replay, install-tlc$/],
  ['list', /^list needs one of scenarios, faults, invariants, specs, bugs\n/],
  ['help rum', /did you mean 'run'\?/],
  ['spec chek', /did you mean 'check'\?/],
  ['spec check --engin tlc', /did you mean '--engine'\?/],
  ['storm --guidd 5', /did you mean '--guided'\?/],
])("'%s' is wrong usage, and says what to give", async (line, message) => {
  await expect(printed(line)).rejects.toThrow(message);
  await expect(printed(line)).rejects.toBeInstanceOf(UsageError);
});

describe('the exit codes in the help', async () => {
  const [, sentence] = /Exit codes: ([^.]+)\./.exec((await printed('--help')).replaceAll('\n', ' '));
  const codeOf = (words: string) => Number.parseInt(sentence.split('; ').find((part) => part.includes(words)));

  test('are all that the program has', () => {
    expect(sentence.split('; ').map((part) => Number.parseInt(part))).toEqual(Object.values(EXIT));
    expect(['passed', 'failed', 'wrong usage', 'undecided', 'interrupted'].map(codeOf)).toEqual([
      EXIT.clean,
      EXIT.bug,
      EXIT.usage,
      EXIT.undecided,
      EXIT.interrupted,
    ]);
  });

  test('are those of each verdict', () => {
    const codeFor = (verdict: string) => exitCodeOf({ verdict, spec: {} } as Run, undefined);
    expect(codeFor('pass')).toBe(codeOf('passed'));
    expect(codeFor('unknown')).toBe(codeOf('even unknown'));
    for (const verdict of ['violation', 'liveness', 'crash', 'hang', 'nondeterminism', 'spec-divergence'])
      expect(codeFor(verdict)).toBe(codeOf('any verdict but pass'));
  });
});
