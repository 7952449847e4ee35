/** The server's side of SCRAM (RFC 5802), as MongoDB uses it. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';

const SALT = Buffer.from('kelpie-dst salt.');
/** The least that drivers accept. */
const ITERATIONS = 4_096;
const NONCE_SUFFIX = 'kelpie';
/** What precedes the user's name when there is no channel binding. */
const HEADER = 'n,,';
const SALTED_MAX = 64;

/** To derive one takes milliseconds, and every run logs in with the same passwords. */
const saltedPasswords = new Map<string, Buffer>();

const fieldIn = (message: string, name: string): string => new RegExp(`(?:^|,)${name}=([^,]*)`).exec(message)?.[1] ?? '';

export class Scram {
  /** The reply to the client's first message. */
  readonly challenge: string;
  readonly #hash: 'sha1' | 'sha256';
  readonly #first: string;

  constructor(mechanism: string, first: string) {
    this.#hash = mechanism === 'SCRAM-SHA-1' ? 'sha1' : 'sha256';
    this.#first = first.slice(HEADER.length);
    this.challenge = `r=${fieldIn(first, 'r')}${NONCE_SUFFIX},s=${SALT.toString('base64')},i=${ITERATIONS}`;
  }

  /** The reply to the client's proof. Undefined if it was made with none of these passwords. */
  verifier(final: string, passwords: readonly string[]): string | undefined {
    const exchange = [this.#first, this.challenge, final.slice(0, final.lastIndexOf(',p='))].join();
    const salted = passwords.map((password) => this.#salted(password)).find((one) => this.#proof(one, exchange) === fieldIn(final, 'p'));
    return salted && `v=${this.#hmac(this.#hmac(salted, 'Server Key'), exchange).toString('base64')}`;
  }

  #proof(salted: Buffer, exchange: string): string {
    const key = this.#hmac(salted, 'Client Key');
    const signature = this.#hmac(createHash(this.#hash).update(key).digest(), exchange);
    return Buffer.from(key.map((byte, at) => byte ^ (signature[at] ?? 0))).toString('base64');
  }

  #salted(password: string): Buffer {
    const user = fieldIn(this.#first, 'n');
    // With SHA-1, MongoDB hashes the password with the name first. With SHA-256, it normalizes it.
    const prepared =
      this.#hash === 'sha1' ? createHash('md5').update(`${user}:mongo:${password}`).digest('hex') : password.normalize('NFKC');
    const key = `${this.#hash} ${prepared}`;
    const bytes = createHash(this.#hash).digest().length;
    const salted = saltedPasswords.get(key) ?? pbkdf2Sync(prepared, SALT, ITERATIONS, bytes, this.#hash);
    if (saltedPasswords.size < SALTED_MAX) saltedPasswords.set(key, salted);
    return salted;
  }

  #hmac(key: Buffer, text: string): Buffer {
    return createHmac(this.#hash, key).update(text).digest();
  }
}
