/** Tells when a request is over. In Node 26.0, a pipelined response that waits for its turn emits no `close` if the connection ends. */
import type { Socket } from 'node:net';
import type { FastifyReply } from 'fastify';

const openOn = new WeakMap<Socket, Set<() => void>>();

function watch(socket: Socket): Set<() => void> {
  const open = new Set<() => void>();
  openOn.set(socket, open);
  socket.once('close', () => {
    for (const end of open) end();
  });
  return open;
}

/** Calls `ended` once, when the response is sent or the connection has closed. */
export function onRequestEnd({ raw, request }: FastifyReply, ended: () => void): void {
  const { socket } = request.raw;
  const open = openOn.get(socket) ?? watch(socket);
  const end = (): void => {
    if (open.delete(end)) ended();
  };
  open.add(end);
  raw.once('close', end);
}
