/** Gives a recording the stream of a request. It cannot read the status from the wire, where headers are compressed. */
import type { ServerHttp2Stream } from 'node:http2';

let arriving: ServerHttp2Stream | undefined;

/** The stream whose `handle` event is being emitted. */
export const arrivingStream = (): ServerHttp2Stream | undefined => arriving;

export function whileArriving(stream: ServerHttp2Stream, emit: () => void): void {
  arriving = stream;
  try {
    emit();
  } finally {
    arriving = undefined;
  }
}
