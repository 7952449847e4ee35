/** `release-files-main.js 2/10 whole|tagged` prints the test files of a part of the release run. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { COMMIT } from '../previous-release/release.js';
import { entriesIn } from '../previous-release/public-tests.js';
import { partOf, releaseFiles } from './release-files.js';

const git = (...words: readonly string[]): readonly string[] => execFileSync('git', words, { encoding: 'utf8' }).split('\0');

const [shard = '', selection] = process.argv.slice(2);
const [part, parts] = shard.split('/').map(Number);
if (parts === undefined || (selection !== 'whole' && selection !== 'tagged'))
  throw new Error('give a part such as 2/10, and whole or tagged');

const untracked = git('ls-files', '-z', '--others', '--exclude-standard');
const files = releaseFiles({
  sources: [...git('ls-files', '-z'), ...untracked]
    .filter((path) => path.endsWith('.ts'))
    .map((path) => ({ path, text: readFileSync(path, 'utf8') })),
  entries: [...entriesIn(readFileSync('package.json', 'utf8')).keys()],
  changed: [...git('diff', '-z', '--name-only', '--no-renames', COMMIT), ...untracked],
});
for (const path of files[selection]) if (partOf(path, parts) === part) console.log(path);
