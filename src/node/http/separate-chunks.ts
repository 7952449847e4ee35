/** Recent releases of Node join the writes of one tick into one HTTP chunk, and earlier ones do not. */
import type http from 'node:http';
import { override } from '../net/internals.js';

/** A listener for `request` that sends each write of the response at once, as its own chunk. */
export function separateChunks(_request: http.IncomingMessage, response: http.ServerResponse): void {
  const write = response.write.bind(response);
  override(response, 'write', (...args: Parameters<typeof write>): boolean => {
    const { socket } = response;
    // Node corks the response itself only if its socket is not corked yet.
    socket?.cork();
    const hasRoom = write(...args);
    socket?.uncork();
    return hasRoom;
  });
}
