/**
 * Loads TLS files again when they are renewed, and announces a certificate that expires soon. It reads the files from time to time, because
 * file watchers miss the swap of a symbolic link by which Kubernetes and certbot replace them.
 */
import { X509Certificate } from 'node:crypto';
import type { Logger } from 'pino';
import { messageOf } from '../core/values.js';

const LOOK_MILLIS = 5_000;
const HOUR_MILLIS = 3_600_000;
/** A certificate is announced once at each of these times before its end. */
const NOTICES_MILLIS = [14 * 24 * HOUR_MILLIS, 24 * HOUR_MILLIS, HOUR_MILLIS, 0];
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** In PEM format. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
}

export interface CertificateWatchOptions<Loaded extends Credentials> {
  /** The setting that names the files, for the log. */
  readonly setting: string;
  readonly loaded: Loaded;
  /** Reads and checks the files. */
  readonly read: () => Promise<Loaded>;
  /** Uses them for new connections. */
  readonly use: (renewed: Loaded) => void;
  readonly log?: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export class CertificateWatch<Loaded extends Credentials> {
  readonly #options: CertificateWatchOptions<Loaded>;
  readonly #timer: NodeJS.Timeout;
  /** For each file, how many of the notices are behind it. */
  readonly #announced = new Map<string, number>();
  #loaded: Loaded;
  #failure: { readonly message: string; looks: number } | undefined;

  constructor(options: CertificateWatchOptions<Loaded>) {
    this.#options = options;
    this.#loaded = options.loaded;
    this.#announce();
    this.#timer = setInterval(() => void this.look(), LOOK_MILLIS).unref();
  }

  /** Never rejects. */
  async look(): Promise<void> {
    const { setting, read, use, log } = this.#options;
    try {
      const found = await read();
      const { cert, key, ca } = this.#loaded;
      if (found.cert !== cert || found.key !== key || found.ca !== ca) {
        use(found);
        this.#loaded = found;
        this.#announced.clear();
        log?.info(`the renewed files of ${setting} are in use; the certificate expires on ${new X509Certificate(found.cert).validTo}`);
      }
      this.#failure = undefined;
    } catch (error) {
      const message = messageOf(error);
      if (this.#failure?.message !== message) this.#failure = { message, looks: 0 };
      // A single look may fall between the writes of a certificate and its key.
      if (++this.#failure.looks === 2)
        log?.warn(`the files of ${setting} cannot be loaded again, so the earlier ones stay in use: ${message}`);
    }
    this.#announce();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
  }

  #announce(): void {
    const { setting, log } = this.#options;
    const { cert, ca = '' } = this.#loaded;
    // A chain ends with its first link. A file of authorities may still have one that has been replaced.
    const ends = { certificate: Math.min(...endsIn(cert)), authority: Math.max(...endsIn(ca)) };
    for (const [file, endMillis] of Object.entries(ends)) {
      const leftMillis = endMillis - Date.now();
      const due = NOTICES_MILLIS.filter((millis) => leftMillis <= millis).length;
      if (!Number.isFinite(endMillis) || due <= (this.#announced.get(file) ?? 0)) continue;
      this.#announced.set(file, due);
      const end = new Date(endMillis).toISOString();
      const remedy = 'replace the file, which the node loads without a restart';
      if (leftMillis > 0) log?.warn(`${setting}.${file} expires at ${end}; ${remedy}`);
      else log?.error(`${setting}.${file} has expired at ${end}, so new connections fail; ${remedy}`);
    }
  }
}

/** Leaves out what it cannot read, since only the first certificate of a file was checked. */
const endsIn = (pem: string): readonly number[] =>
  (pem.match(PEM_CERTIFICATE) ?? []).flatMap((one) => {
    try {
      return [Date.parse(new X509Certificate(one).validTo)];
    } catch {
      return [];
    }
  });
