/**
 * No command replaces a file that kelpie-dst has not written, unless the user has named that very file. Files are known by their content, since
 * directories are copied between machines and outlast upgrades.
 */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { exact } from '../../src/core/secrets/exact-text.js';
import { UsageError } from '../../src/core/usage-error.js';

/** A trace module has its mark behind the user's spec. */
const HEAD_BYTES = 1 << 20;

const MARKS: Readonly<Record<string, RegExp>> = {
  'case, storm or shard': /^\{\s*"format":\s*"kelpie-dst-/,
  'report of a storm':
    /^\{\s*(?:"origin":\s*\{[^}]*\},\s*)?"scenarios":\s*\[(?:\],\s*"(?:chosenBySeed|profile)"|\s*\{\s*"id":\s*"[^"]*",\s*"seeds":\s*\d+,\s*"failed")/,
  'report of races': /^\{\s*"file":\s*"[^"]*",\s*"seed":[^,]*,\s*"verdict":/,
  results: /^\{"results":\[(?:\],"visits"|\{"position")/,
  inputs: /^\{"(?:file|variable) /,
  junit: /^<\?xml.*\s*<testsuites>\s*<testsuite name="kelpie-dst (?:storm|races)"/,
  page: /^<!doctype html>\s*<html lang="en">\s*<head>\s*<meta charset="utf-8">\s*<meta [^>]*"default-src &#39;none&#39;; style-src &#39;sha256-/,
  script: /^\/\/ Repeats a race on a real server\. /,
  'trace module': /\\\* (?:The observations of a run, as a trace of the spec above|the instance that is followed)/,
};

function headOf(path: string): string {
  const head = Buffer.alloc(HEAD_BYTES);
  const file = openSync(path, 'r');
  try {
    return head.toString('utf8', 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/** False if there is nothing to lose. What cannot be read cannot be replaced either, and writing says why. */
export function isForeign(path: string): boolean {
  try {
    const head = statSync(path).isFile() ? headOf(path) : '';
    return head !== '' && !Object.values(MARKS).some((mark) => mark.test(head));
  } catch {
    return false;
  }
}

/** For files whose names a command has chosen. Throws UsageError. */
export function refuseForeign(...paths: readonly string[]): void {
  const path = paths.find(isForeign);
  if (path === undefined) return;
  throw new UsageError(`'${exact(path)}' would be replaced, but kelpie-dst has not written it; move it, or name another place with --out`);
}
