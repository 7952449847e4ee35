/** Finds the place of a failure from its stack. It reads that as a string, because test runners and source maps translate only the string. */
import { fileURLToPath } from 'node:url';
import { shortDigest } from '../../core/failure-identity.js';
import type { FailurePlace } from '../../core/run.js';
import { loading } from '../../sim/guard/gate.js';
import { withRealPaths } from '../../sim/hosts/stack-paths.js';
import { authorOfFile, FRAME, SINGLE_MODULE, USER } from '../call-sites.js';
import { messageIn, SourceFile, wordingOf } from './source-file.js';

const AWAITED_ELEMENT = /^at async Promise\.\w+ \(index (\d+)\)$/;
/** Messages contain values, so nothing else bounds them. */
const PLACES_KEPT_MAX = 1_000;

/** By path. The code of a thread bounds it. */
const files = new Map<string, SourceFile | undefined>();
const places = new Map<string, FailurePlace | undefined>();

/** Undefined for a file of a package. Reads the real disk. */
export function usersFile(address: string): SourceFile | undefined {
  if (!files.has(address)) {
    try {
      const isWritten = authorOfFile(address) === USER && !SINGLE_MODULE.test(address) && !address.includes('node_modules');
      files.set(address, isWritten ? new SourceFile(address.startsWith('file:') ? fileURLToPath(address) : address) : undefined);
    } catch {
      // A source map may name a file that was not shipped.
      files.set(address, undefined);
    }
  }
  return files.get(address);
}

function placeOfLines(lines: readonly string[], message: string | undefined, isGenerated: boolean): FailurePlace | undefined {
  const frames = lines.flatMap((text, at) => {
    const [, , address, line, column] = FRAME.exec(text) ?? [];
    const [, element = -1] = AWAITED_ELEMENT.exec(lines[at - 1] ?? '') ?? [];
    const file = address === undefined ? undefined : usersFile(address);
    const node = file?.nodeAt(Number(line), Number(column), Number(element));
    return file === undefined || node === undefined ? [] : [{ file, node, line: `${file.path}:${line}` }];
  });
  const [check] = frames;
  if (check === undefined) return undefined;
  const origin = message === undefined ? undefined : check.file.originOf(message, check.node);
  const written = message === undefined ? [] : [origin ?? [], frames.flatMap(({ node }) => messageIn(node, message) ?? [])].flat();
  // A helper that gets its message from its caller stands for several checks.
  const stating = Math.max(0, message === undefined ? 0 : frames.findIndex(({ node }) => messageIn(node, message) !== undefined));
  // The depth of a recursion makes no other place.
  const names = new Set(
    frames.slice(0, isGenerated ? stating + 1 : undefined).map(({ file, node }) => file.nameOf(node, node === check.node)),
  );
  return {
    id: shortDigest([origin && check.file.nameOf(origin, true), ...names]),
    lines: [...new Set(frames.map(({ line }) => line))],
    ...(message !== undefined &&
      !isGenerated &&
      (written.length === 0 ? { isVague: true } : { wording: written.map(wordingOf).join(' ') })),
  };
}

/** See `Environment.placeOf`. */
export function placeOf(error: Pick<Error, 'stack'>, message?: string, isGenerated = false): FailurePlace | undefined {
  return loading(() => {
    const lines = withRealPaths(String(error.stack)).match(/(?<=^\s+)at .*/gm) ?? [];
    const key = JSON.stringify([lines, message, isGenerated]);
    if (places.size >= PLACES_KEPT_MAX) places.clear();
    if (!places.has(key)) places.set(key, placeOfLines(lines, message, isGenerated));
    return places.get(key);
  });
}
