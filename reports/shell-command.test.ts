import { execFileSync, spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { flagWords, pathWord, powerShellCommand, shellCommand, toolCommand } from './shell-command.js';
import { printable } from './text.js';

const SHELLS = ['sh', 'bash', 'zsh'].filter((shell) => spawnSync(shell, ['-c', ':']).status === 0);

const wordsReadBy = (shell: string, words: readonly string[]): readonly string[] =>
  execFileSync(shell, ['-c', `printf '%s\\0' ${shellCommand(words)}`], { encoding: 'utf8' })
    .split('\0')
    .slice(0, -1);

describe('shellCommand', () => {
  it.each(SHELLS)('gives %s exactly the words', (shell) => {
    const chosen = [
      '',
      'a b',
      "it's",
      '"q"',
      '$HOME',
      '`echo x`',
      '\\',
      '*',
      '~',
      '#a',
      '=ls',
      '!!',
      '{a,b}',
      '-n',
      'a\n',
      '\t',
      '\u202e',
      'é',
    ];
    const generated = fc.sample(fc.string({ unit: 'binary-ascii' }), { seed: 1, numRuns: 100 }).map((word) => word.replaceAll('\0', ''));
    expect(wordsReadBy(shell, [...chosen, ...generated])).toEqual([...chosen, ...generated]);
  });

  it('quotes only what needs it', () => {
    expect(toolCommand('run', '--scenario', './a/b.sim.ts', 'my file')).toBe("npx kelpie-dst run --scenario ./a/b.sim.ts 'my file'");
  });

  it('has nothing that a report would escape', () => {
    const command = shellCommand(['a\u001b[31m\u202e\r']);
    expect(printable(command)).toBe(command);
  });

  it('keeps paths and values from being read as flags or seeds', () => {
    expect(['-out/a.json', '42', 'a.json'].map(pathWord)).toEqual(['./-out/a.json', './42', 'a.json']);
    expect(['-x', 'x', undefined].map((value) => flagWords('out', value))).toEqual([['--out=-x'], ['--out', 'x'], []]);
  });
});

it('a command for PowerShell sets its variables only for itself', () => {
  expect(powerShellCommand(['KELPIE_SEED=7', 'npx', 'vitest', 'my tests/a.ts', '-t', "^ann's a=b$"])).toBe(
    "$env:KELPIE_SEED='7'; npx vitest 'my tests/a.ts' -t '^ann''s a=b$'; $env:KELPIE_SEED=$null",
  );
});
