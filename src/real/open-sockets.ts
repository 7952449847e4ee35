/** The sockets of a server, including those in a TLS handshake. `server.close` waits for these too, and a client can draw one out for minutes. */
import type { Server, Socket } from 'node:net';

/** Returns the function that destroys them all. */
export function trackSockets(server: Server): () => void {
  const open = new Set<Socket>();
  server.on('connection', (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  return () => {
    for (const socket of open) socket.destroy();
  };
}
