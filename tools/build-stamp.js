/** Tells whether `dist/` is the build of the current sources. It compares contents, because git and package managers change the times of files. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const STAMP = 'build-stamp.txt';
/** Each command compares these files: see `runner/files/current-build.ts`. */
const SOURCE_LIST = 'build-sources.json';
const NOT_IN_COMMANDS = /^bench\b|[/\\]fixtures[/\\]|\.md$/;
const SOURCES = ['src', 'faults', 'scenarios', 'invariants', 'specs', 'runner', 'reports', 'tools', 'bench'];
const SETTINGS = /^(?:package(?:-lock)?|tsconfig.*)\.json$/;
const NOT_BUILT = /\.test(?:-d)?\.ts$|[/\\]transcripts[/\\]/;

const filesIn = (root, directory) =>
  readdirSync(join(root, directory), { recursive: true })
    .map((path) => join(directory, path))
    .filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
    .sort((a, b) => (a < b ? -1 : 1));

/** Everything that a build may read, each with its `ctime` and digest. The time is taken first, so that a later edit changes it. */
export function readSources(root) {
  const sources = SOURCES.filter((directory) => existsSync(join(root, directory))).flatMap((directory) => filesIn(root, directory));
  const paths = [...readdirSync(root).filter((name) => SETTINGS.test(name)), ...sources.filter((one) => !NOT_BUILT.test(one))];
  return paths.map((path) => [path, statSync(join(root, path)).ctimeMs, digestOf(readFileSync(join(root, path)))]);
}

const digestOf = (content) => createHash('sha256').update(content).digest('hex');

/** Covers the output too, so that a build with a deleted or edited file is replaced. */
function stampOf(built, sources, config) {
  const hash = createHash('sha256').update(config);
  for (const [path, , digest] of sources) hash.update(`\0${path}\0${digest}`);
  for (const path of filesIn(built, '.'))
    if (path !== STAMP && !path.startsWith(SOURCE_LIST)) hash.update(`\0${path}\0`).update(readFileSync(join(built, path)));
  return hash.digest('hex');
}

export function writeStamp(built, sources, config) {
  writeFileSync(join(built, STAMP), stampOf(built, sources, config));
  writeFileSync(join(built, SOURCE_LIST), JSON.stringify(sources.filter(([path]) => !NOT_IN_COMMANDS.test(path))));
}

export const isCurrent = (built, sources, config) =>
  [STAMP, SOURCE_LIST].every((name) => existsSync(join(built, name))) &&
  readFileSync(join(built, STAMP), 'utf8') === stampOf(built, sources, config);
