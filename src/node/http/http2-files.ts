/** `respondWithFile` and `respondWithFD` of http2, from the simulated disk. Node's own methods read real files in native code. */
import type fs from 'node:fs';
import http2 from 'node:http2';
import { override } from '../net/internals.js';

type Options = http2.ServerStreamFileResponseOptionsWithError;

const { NGHTTP2_INTERNAL_ERROR } = http2.constants;
const NO_BODY: ReadonlySet<number> = new Set([204, 205, 304]);

const errorWith = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export function sendFilesFrom(files: () => typeof fs, stream: http2.ServerHttp2Stream): void {
  const send = (file: number | fs.PathLike, given: http2.OutgoingHttpHeaders = {}, options: Options = {}): void => {
    if (stream.destroyed || stream.closed) throw errorWith('ERR_HTTP2_INVALID_STREAM', 'The stream has been destroyed');
    if (stream.headersSent) throw errorWith('ERR_HTTP2_HEADERS_SENT', 'Response has already been initiated.');
    const status = Number(given[':status'] ?? http2.constants.HTTP_STATUS_OK);
    if (NO_BODY.has(status)) throw errorWith('ERR_HTTP2_PAYLOAD_FORBIDDEN', `Responses with ${status} status must not have a payload`);
    const isPath = typeof file !== 'number';
    const fail = (error: Error): void => void (options.onError === undefined ? stream.destroy(error) : options.onError(error));
    const described = (fd: number, stats: fs.Stats): void => {
      if (stats.isDirectory()) return fail(errorWith('ERR_HTTP2_SEND_FILE', 'Directories cannot be sent'));
      const headers = { ...given };
      const range = { offset: options.offset ?? 0, length: options.length ?? -1 };
      const isCancelled = (options.statCheck?.call(stream, stats, headers, range) as unknown) === false;
      if (isCancelled || stream.destroyed || stream.headersSent) return;
      const left = Math.max(0, stats.size - range.offset);
      const length = range.length < 0 ? left : Math.min(left, range.length);
      stream.respond(isPath ? { ...headers, 'content-length': length } : headers, { waitForTrailers: options.waitForTrailers === true });
      if (length === 0 || stream.writableEnded) return void stream.end();
      const content = files().createReadStream('', { fd, start: range.offset, end: range.offset + length - 1, autoClose: false });
      content.on('error', () => stream.close(NGHTTP2_INTERNAL_ERROR)).pipe(stream);
    };
    if (!isPath)
      return files().fstat(file, (error, stats) => (error === null ? described(file, stats) : stream.close(NGHTTP2_INTERNAL_ERROR)));
    files().open(file, 'r', (error, fd) => {
      if (error !== null) return fail(error);
      const close = (): void => files().close(fd, () => undefined);
      if (stream.destroyed) return close();
      stream.once('close', close);
      files().fstat(fd, (failure, stats) => (failure === null ? described(fd, stats) : fail(failure)));
    });
  };
  override(stream, 'respondWithFile', send);
  override(stream, 'respondWithFD', (fd: number | { readonly fd: number }, headers?: http2.OutgoingHttpHeaders, options?: Options) =>
    send(typeof fd === 'number' ? fd : fd.fd, headers, options),
  );
}
