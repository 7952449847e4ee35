/** Tells whether `dist/` is the build of the current sources. It compares contents, because git and package managers change the times of files. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const STAMP = 'build-stamp.txt';
const SOURCES = ['src', 'faults', 'scenarios', 'invariants', 'specs', 'runner', 'reports', 'tools', 'bench'];
const SETTINGS = /^(?:package(?:-lock)?|tsconfig.*)\.json$/;
const NOT_BUILT = /\.test(?:-d)?\.ts$/;

const filesIn = (root, directory) =>
  readdirSync(join(root, directory), { recursive: true })
    .map((path) => join(directory, path))
    .filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
    .sort((a, b) => (a < b ? -1 : 1));

/** A digest of everything that a build with this tsconfig reads. */
export function sourceDigest(root, config) {
  const sources = SOURCES.filter((directory) => existsSync(join(root, directory))).flatMap((directory) => filesIn(root, directory));
  const hash = createHash('sha256').update(config);
  for (const path of [...readdirSync(root).filter((name) => SETTINGS.test(name)), ...sources.filter((one) => !NOT_BUILT.test(one))]) {
    const content = readFileSync(join(root, path));
    hash.update(`\0${path}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex');
}

/** Covers the output too, so that a build with a deleted or edited file is replaced. */
function stampOf(built, digest) {
  const hash = createHash('sha256').update(digest);
  for (const path of filesIn(built, '.')) if (path !== STAMP) hash.update(`\0${path}\0`).update(readFileSync(join(built, path)));
  return hash.digest('hex');
}

export const writeStamp = (built, digest) => writeFileSync(join(built, STAMP), stampOf(built, digest));

export const isCurrent = (built, digest) =>
  existsSync(join(built, STAMP)) && readFileSync(join(built, STAMP), 'utf8') === stampOf(built, digest);
