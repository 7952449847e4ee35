/** `affected-main.js REVISION` prints the products that have changed since then, committed or not: `all`, `none`, or their names. */
import { execFileSync } from 'node:child_process';
import { changedProducts } from './affected.js';

const git = (...words: readonly string[]): readonly string[] =>
  execFileSync('git', words, { encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '');

const [revision = ''] = process.argv.slice(2);
const products = changedProducts([
  ...git('diff', '-z', '--name-only', '--no-renames', '--merge-base', revision),
  ...git('ls-files', '-z', '--others', '--exclude-standard'),
]);
console.log(products === undefined ? 'all' : [...products].join(' ') || 'none');
