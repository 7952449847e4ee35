/**
 * What programs under test print. It goes to stderr, because stdout may have a JSON document, and it may not change the terminal or give
 * commands to a CI system.
 */
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import { printable } from '../../reports/text.js';
import { collectSecrets } from './secret-sources.js';

type Write = typeof process.stdout.write;
type Done = (error?: Error | null) => void;

/** Colours are removed. Tabs stay. */
const harmless = (text: string): string =>
  stripVTControlCharacters(text)
    .split('\n')
    .map((line) => line.replace(/\r$/, '').split('\t').map(printable).join('\t'))
    .join('\n');

function harmlessWrite(write: Write): Write {
  const decoder = new StringDecoder('utf8');
  return (chunk: string | Uint8Array, encoding?: BufferEncoding | Done, done?: Done) =>
    write(
      harmless(typeof chunk === 'string' ? chunk : decoder.write(Buffer.from(chunk))),
      typeof encoding === 'function' ? encoding : done,
    );
}

const unmasked = new Map<NodeJS.WriteStream, NodeJS.WriteStream>();

/** Lasts as long as the thread, because a user's module may print from a callback at any time. */
export function catchOutput(): void {
  if (unmasked.size > 0) return;
  collectSecrets();
  const write = harmlessWrite(process.stderr.write.bind(process.stderr));
  for (const stream of [process.stdout, process.stderr]) {
    unmasked.set(stream, Object.create(stream, { write: { value: stream.write.bind(stream) } }) as NodeJS.WriteStream);
    stream.write = write;
  }
}

/** The stream for the command's own output, which `catchOutput` leaves alone. */
export const ownStream = (stream: NodeJS.WriteStream): NodeJS.WriteStream => unmasked.get(stream) ?? stream;
