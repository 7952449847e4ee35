/**
 * The paths in the stacks of programs. A program may send a stack, as the error page of express does, so it gets the paths that it has for its
 * files, which are the same on every machine. Reports show the real ones.
 */
const FRAME = /^ +at .*$/gm;
const PATH = /(?<=\(|at |async )(file:\/\/)?(\/.*?)(?=:\d+:\d+)/g;

/** By the path that a program has seen. The code of a thread bounds it. */
const realPaths = new Map<string, string>();

const withPaths = (stack: string, change: (path: string) => string | undefined): string =>
  stack.replace(FRAME, (frame) =>
    frame.replace(
      PATH,
      (whole, scheme: string | undefined, path: string) => change(scheme === undefined ? path : decodeURI(path)) ?? whole,
    ),
  );

/** @param seenOf undefined for a file that is no part of the project. */
export const withSeenPaths = (stack: string, seenOf: (real: string) => string | undefined): string =>
  withPaths(stack, (real) => {
    const seen = seenOf(real);
    if (seen !== undefined) realPaths.set(seen, real);
    return seen;
  });

export const withRealPaths = (stack: string): string => withPaths(stack, (seen) => realPaths.get(seen));
