/** Says whose code a stack frame is. The result must not depend on the directory, the test runner or bundling, because faults follow from it. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { framesBelow, loading } from '../sim/guard/gate.js';
import { hasPositions, originalOf, sourcesIn } from './loader/source-positions.js';

/** From a socket through a driver and an ORM to the user's call. */
export const FRAMES_DEEP = 64;

/** Each frame costs time, and these reach a direct call of the disk or the transport. */
const FRAMES_NEAR = 16;

/** The user's code, Node and this package, or else the name of another package. */
export type Author = string;
export const USER: Author = '(user)';
export const PLATFORM: Author = '(platform)';

/** What a user reads and changes of this package. */
export const EXAMPLES = /^[\\/](?:dist[\\/])?(?:examples|docs|bench)[\\/]/;
const PACKAGE = /^.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;
/** Where the commands put a user's compiled modules. */
const COMPILED = /[\\/]node_modules[\\/]\.cache[\\/]kelpie-dst[\\/]/;
/** A file of the loader. Any other file with a source map of ours is a bundle, which may contain packages. */
export const SINGLE_MODULE = /\.loaded\.js$/;
/** A line of a stack without its indentation: function, file, line and column. */
export const FRAME = /^at (?:async )?(?:(.*?) \()?((?:file:\/\/|[a-z]:\\|\/)(?:[^()]|\([^()]*\))*?):(\d+):(\d+)\)?$/i;

let ownRoot: string | undefined;

export function findRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, 'package.json')) && dirname(directory) !== directory) directory = dirname(directory);
  return directory;
}

export function authorOfFile(address: string): Author {
  const path = address.startsWith('file:') ? fileURLToPath(address) : address;
  if (!/^(?:[a-z]:)?[\\/]/i.test(path)) return PLATFORM;
  if (COMPILED.test(path)) return USER;
  ownRoot ??= findRoot();
  const own = path.startsWith(ownRoot) && /^[\\/]/.test(path.slice(ownRoot.length)) ? path.slice(ownRoot.length) : undefined;
  return PACKAGE.exec(own ?? path)?.[1]?.replace('\\', '/') ?? (own === undefined || EXAMPLES.test(own) ? USER : PLATFORM);
}

/** By file, and for bundles by position. The code of a thread bounds it. */
const authors = new Map<string, Author>();

export const positionOf = (frame: NodeJS.CallSite): string => `${frame.getFileName()}:${frame.getLineNumber()}:${frame.getColumnNumber()}`;

export function authorOf(frame: NodeJS.CallSite): Author {
  const file = frame.getFileName() ?? '';
  const known = authors.get(file) ?? authors.get(positionOf(frame));
  if (known !== undefined) return known;
  return loading(() => {
    const original = SINGLE_MODULE.test(file) ? undefined : originalOf(frame);
    const isBundle = original !== undefined || isMappedBundle(file);
    // Code that the bundler has added has no original.
    const author = isBundle && original === undefined ? PLATFORM : authorOfFile(original?.file ?? file);
    authors.set(isBundle ? positionOf(frame) : file, author);
    return author;
  });
}

/** Whether the frame is of a program or its packages. Kelpie's own program is loaded like any other. */
export const isOfProgram = (frame: NodeJS.CallSite): boolean =>
  authorOf(frame) !== PLATFORM || SINGLE_MODULE.test(frame.getFileName() ?? '');

/** By position, and for a file that has no build's map by its name. The code of a thread bounds it. */
const writers = new Map<string, Written>();

export interface Written {
  readonly author: Author;
  readonly file: string;
}

/**
 * For reports: who has written the code of a frame, and in which file. Unlike `authorOf`, it sees the packages and the bundler's own code within a
 * file that the project has built. That depends on source maps, so no fault may follow from it.
 */
export function writerOf(frame: NodeJS.CallSite): Written {
  const file = frame.getFileName() ?? '';
  const known = writers.get(file) ?? writers.get(positionOf(frame));
  if (known !== undefined) return known;
  return loading(() => {
    const author = authorOf(frame);
    const isBuilt = author === USER && SINGLE_MODULE.test(file) && isOfBuild(file);
    const original = isBuilt ? originalOf(frame)?.file : undefined;
    const isOfBundler = original === undefined || original === file.replace(SINGLE_MODULE, '');
    const ofBuild = isOfBundler ? { author: PLATFORM, file } : { author: authorOfFile(original), file: original };
    const written = isBuilt ? ofBuild : { author, file };
    writers.set(isBuilt || isMappedBundle(file) ? positionOf(frame) : file, written);
    return written;
  });
}

const isOfBuild = (file: string): boolean => sourcesIn(file).some((source) => source !== file.replace(SINGLE_MODULE, ''));

const isMappedBundle = (file: string): boolean => !SINGLE_MODULE.test(file) && hasPositions(file);

/** See `Step.site`. Frames of functions that only await are left out: which of them V8 finds depends on the version of Node. */
export function callSite(): string {
  const isUsers = (one: NodeJS.CallSite): boolean => !one.isAsync() && authorOf(one) === USER;
  const near = framesBelow(callSite, FRAMES_NEAR);
  const frame = near.find(isUsers) ?? (near.length < FRAMES_NEAR ? undefined : framesBelow(callSite, FRAMES_DEEP).find(isUsers));
  return frame === undefined ? '' : positionOf(frame);
}
