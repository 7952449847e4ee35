/** Passes what happens on a connection to its socket. The peer's end may outlive a dead process, and must not keep that program in memory. */
import type { TcpFailure, TcpHandler, TlsHello } from '../../core/tcp.js';

export class HandleLink implements TcpHandler {
  /** Undefined once its process has been freed. */
  handle: Required<TcpHandler> | undefined;

  constructor(handle: Required<TcpHandler>) {
    this.handle = handle;
  }

  connected(): void {
    this.handle?.connected();
  }

  hello(hello: TlsHello): void {
    this.handle?.hello(hello);
  }

  data(bytes: Uint8Array): void {
    this.handle?.data(bytes);
  }

  ended(): void {
    this.handle?.ended();
  }

  failed(why: TcpFailure): void {
    this.handle?.failed(why);
  }

  hasReader(): boolean {
    return this.handle?.hasReader() ?? false;
  }

  error(): unknown {
    return this.handle?.error();
  }
}
