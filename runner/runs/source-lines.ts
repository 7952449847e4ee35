/** Finds the line of the user's code that emitted an event, so that a failure can point at it. */
import { relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { framesBelow, unguarded } from '../../src/sim/guard/gate.js';
import { keptBeside } from '../../src/sim/trace/event-sources.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { EXAMPLES, FRAME, SINGLE_MODULE, positionOf } from '../../src/node/call-sites.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { withSourceFiles } from './source-frames.js';
import { BUILT_IN_SOURCES } from '../cases/built-in.js';
import { withRealPaths } from '../../src/sim/hosts/stack-paths.js';

const OWN = packageRoot();
/** Enough to include frames below those of the tool itself. */
const FRAMES_MAX = 40;
/** A function that only emits says nothing; its caller does. */
const EMITS = /(?:^|[.#])(?:emit|assert|workFailed)$/;

/** The first frame of a stack that belongs neither to Node, a package nor this package, as `file:line`, relative to the current folder. */
export const userLine = (stack: string): string | undefined => lineIn(stack, false);

/** @param withBuiltIn whether lines of the built-in project count too. They begin with the name of this package. */
function lineIn(stack: string, withBuiltIn: boolean): string | undefined {
  for (const line of stack.split('\n')) {
    const [, name = '', address, row] = FRAME.exec((withBuiltIn ? withSourceFiles(line) : line).trim()) ?? [];
    // Only the code that the loader has put around a module keeps the loader's file name.
    if (address === undefined || row === undefined || SINGLE_MODULE.test(address)) continue;
    const path = address.startsWith('file:') ? fileURLToPath(address) : address;
    const own = path.startsWith(OWN + sep) ? path.slice(OWN.length) : undefined;
    if (own === undefined || EXAMPLES.test(own)) {
      if (!/[\\/]node_modules[\\/]/.test(path)) return `${relative(process.cwd(), path)}:${row}`;
      continue;
    }
    const [, builtIn] = BUILT_IN_SOURCES.exec(own) ?? [];
    if (withBuiltIn && builtIn !== undefined && !EMITS.test(name)) return `kelpie-dst/${builtIn.replaceAll('\\', '/')}:${row}`;
  }
  return undefined;
}

export function stackHere(frames = FRAMES_MAX): string {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = frames;
  const here = new Error('where');
  Error.stackTraceLimit = limit;
  return withRealPaths(here.stack ?? '');
}

/** The line on the stack that emits an event now: of the user's code, or else of the built-in project. */
export function emittingLine({ body }: TraceEvent): string | undefined {
  // This runs in an event of a simulated process, where the guard would refuse to read the current directory.
  return unguarded(() => {
    const stack = stackHere();
    return userLine(keptBeside(body).stack ?? stack) ?? lineIn(stack, true);
  });
}

/** By the position of a frame in the build. Empty for one that does not count. */
const ownLines = new Map<string, string>();
/** From the recorder through the kernel and the tracers of a scenario. */
const OWN_FRAMES = 16;

/** The same for a run of the built-in project, which has many more events. Each position is looked up once. */
export function ownLine(): string | undefined {
  for (const frame of framesBelow(ownLine, OWN_FRAMES)) {
    const position = positionOf(frame);
    const line = ownLines.get(position) ?? unguarded(() => lineIn(`at ${frame.getFunctionName() ?? 'code'} (${position})`, true)) ?? '';
    ownLines.set(position, line);
    if (line !== '') return line;
  }
  return undefined;
}
