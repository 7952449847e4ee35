/** `affected-main.js REVISION` prints the products that have changed since then, committed or not: `all`, `none`, or their names. */
import { changedProducts } from './affected.js';
import { gitPaths } from './git-paths.js';

const [revision = ''] = process.argv.slice(2);
const products = changedProducts([
  ...gitPaths('diff', '--name-only', '--no-renames', '--merge-base', revision),
  ...gitPaths('ls-files', '--others', '--exclude-standard'),
]);
console.log(products === undefined ? 'all' : [...products].join(' ') || 'none');
