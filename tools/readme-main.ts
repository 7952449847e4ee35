/** `npm run generate -- readme`: runs the commands of the README's console blocks, and writes the main lines of their output there. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../runner/tla/model-checkers/package-root.js';

const BLOCK = /^(\$ npx kelpie-dst (.*)\n)[^`]*(?=^```)/gm;
const SHOWN: readonly RegExp[] = [
  /^(?:verdict pass|What ran|What happened|What was checked|Violated|Below is a smaller run|What led there)/,
  /^ {2}(?:expected|seen|faults +it needs) /,
  // Of a pass, the faults that end nodes and the recovery from them. Of a failure, the marked events and the kill between them.
  /^. +\d+\.\d+ m?s {2}.*(?:fault resource|is killed|becomes primary|all faults end|takes over ledger)/,
  /^[!>] /,
];

const root = packageRoot();

function excerptOf(command: string): string {
  const { stdout } = spawnSync(process.execPath, [join(root, 'dist/runner/cli.js'), ...command.split(' ')], {
    cwd: root,
    encoding: 'utf8',
  });
  const lines = stdout.split('\n').filter((line) => SHOWN.some((pattern) => pattern.test(line)));
  if (lines.length === 0) throw new Error(`'${command}' has printed none of the expected lines:\n${stdout}`);
  return `${lines.join('\n')}\n...\n`;
}

const path = join(root, 'README.md');
const readme = readFileSync(path, 'utf8');
writeFileSync(
  path,
  readme.replace(BLOCK, (_, first: string, command: string) => first + excerptOf(command)),
);
