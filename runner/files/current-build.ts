/**
 * In a checkout, a verdict must concern the sources that are there. The build lists the files that it was made from, and every command
 * compares them first. A new file matters only once a listed one imports it. The published package has no such list.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** As `tools/build-stamp.js` writes it. No tool can set a file's `ctime`, so a file with the same one need not be read. */
type Source = [path: string, ctimeMs: number, sha256: string];

const SOURCE_LIST = 'dist/build-sources.json';
const BUILD = 'tools/build.js';

/** Rebuilds a checkout whose sources have changed, and says so on stderr. Returns false if that fails. */
export function ensureCurrentBuild(root: string): boolean {
  if (!existsSync(join(root, SOURCE_LIST)) || !existsSync(join(root, BUILD))) return true;
  const changed = changedSource(root);
  if (changed === undefined) return true;
  process.stderr.write(`kelpie-dst: rebuilding, because ${changed} has changed\n`);
  // Stdout belongs to the command's report, which may be JSON.
  const { status } = spawnSync(process.execPath, [BUILD], { cwd: root, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.stderr.write('kelpie-dst: the build failed, so nothing was run; correct the error above\n');
  return status === 0;
}

function changedSource(root: string): string | undefined {
  const sources = JSON.parse(readFileSync(join(root, SOURCE_LIST), 'utf8')) as Source[];
  let isTouched = false;
  for (const source of sources) {
    const [path, builtCtimeMs, sha256] = source;
    const file = `${root}/${path}`;
    const ctimeMs = statSync(file, { throwIfNoEntry: false })?.ctimeMs;
    if (ctimeMs === builtCtimeMs) continue;
    if (ctimeMs === undefined || createHash('sha256').update(readFileSync(file)).digest('hex') !== sha256) return path;
    source[1] = ctimeMs;
    isTouched = true;
  }
  if (isTouched) keepTimes(join(root, SOURCE_LIST), sources);
  return undefined;
}

/** After a copy or a switch of branches, the next command need not read the files again. */
function keepTimes(list: string, sources: readonly Source[]): void {
  try {
    writeFileSync(`${list}.${process.pid}`, JSON.stringify(sources));
    renameSync(`${list}.${process.pid}`, list);
  } catch {
    // A read-only checkout is only slower.
  }
}
