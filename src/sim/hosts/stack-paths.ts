/**
 * The paths in the stacks of programs. A program may send a stack, as the error page of express does, so it gets the paths that it has for its
 * files, which are the same on every machine. Reports show the real ones.
 */
const FRAME = /^ +at .*$/gm;
const PLACE = /(?<=\(|at |async )(file:\/\/)?((?:\/|[A-Za-z]:\\).*?)(:\d+:\d+)/g;
const SLASH_BEFORE_DRIVE = /^\/(?=[A-Za-z]:)/;

/** By the path that a program has seen and the position, since two versions of a package have one path. The code of a thread bounds it. */
const realPaths = new Map<string, string>();

function pathInUrl(encoded: string): string {
  const path = decodeURI(encoded);
  return SLASH_BEFORE_DRIVE.test(path) ? path.slice(1).replaceAll('/', '\\') : path;
}

const withPaths = (stack: string, change: (path: string, position: string) => string | undefined): string =>
  stack.replace(FRAME, (frame) =>
    frame.replace(PLACE, (whole, scheme: string | undefined, path: string, position: string) => {
      const changed = change(scheme === undefined ? path : pathInUrl(path), position);
      return changed === undefined ? whole : changed + position;
    }),
  );

/** @param seenOf undefined for a file that is no part of the project. */
export const withSeenPaths = (stack: string, seenOf: (real: string) => string | undefined): string =>
  withPaths(stack, (real, position) => {
    const seen = seenOf(real);
    if (seen !== undefined) realPaths.set(seen + position, real);
    return seen;
  });

export const withRealPaths = (stack: string): string => withPaths(stack, (seen, position) => realPaths.get(seen + position));
