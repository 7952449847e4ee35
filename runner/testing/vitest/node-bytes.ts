/** The environment `jsdom` has a `Uint8Array` of its own, of which no `Buffer` is an instance. The simulator and esbuild need Node's. */

const OF_NODE = { Uint8Array: Object.getPrototypeOf(Buffer) as unknown, ArrayBuffer: Buffer.alloc(0).buffer.constructor };

/** Tests may be concurrent. */
let users = 0;
let ofEnvironment: object = {};

export async function withNodeBytes<T>(work: () => Promise<T>): Promise<T> {
  if (users++ === 0) ofEnvironment = { Uint8Array, ArrayBuffer };
  Object.assign(globalThis, OF_NODE);
  try {
    return await work();
  } finally {
    if (--users === 0) Object.assign(globalThis, ofEnvironment);
  }
}
