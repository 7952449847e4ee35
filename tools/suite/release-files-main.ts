/** `release-files-main.js 2/10 whole|tagged` prints the test files of a part of the release run. */
import { readFileSync } from 'node:fs';
import { gitPaths } from './git-paths.js';
import { partOf, releaseFiles } from './release-files.js';

const [shard = '', selection] = process.argv.slice(2);
const [part, parts] = shard.split('/').map(Number);
if (parts === undefined || (selection !== 'whole' && selection !== 'tagged'))
  throw new Error('give a part such as 2/10, and whole or tagged');

const paths = gitPaths('ls-files', '--cached', '--others', '--exclude-standard').filter((path) => path.endsWith('.ts'));
const files = releaseFiles(paths.map((path) => ({ path, text: readFileSync(path, 'utf8') })));
for (const path of files[selection]) if (partOf(path, parts) === part) console.log(path);
