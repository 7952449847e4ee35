/**
 * A state graph as a file: a line of JSON, padded to a multiple of four bytes, and then the tables as little-endian integers of 32 bits. The
 * whole is compressed with gzip, whose checksum detects damage.
 */
import { endianness } from 'node:os';
import { gunzipSync, gzipSync } from 'node:zlib';
import { StateGraph, type StoredGraph } from './state-graph.js';

type Table = 'states' | 'offsets' | 'stepActions' | 'stepTargets';
type Head = Omit<StoredGraph, Table> & { readonly lengths: readonly number[] };

const WORD_BYTES = 4;
const CHUNK_BYTES = 1 << 20;

/** Changes the bytes in place, in either direction. */
const littleEndian = (words: Buffer): Buffer => (endianness() === 'LE' ? words : words.swap32());

export function encodeGraph(graph: StateGraph): Buffer {
  const { module, variables, values, initial, actions, states, offsets, stepActions, stepTargets } = graph.toStored();
  const tables = [states, offsets, stepActions, stepTargets];
  const head = JSON.stringify({ module, variables, values, initial, actions, lengths: tables.map(({ length }) => length) } satisfies Head);
  const padding = ' '.repeat(WORD_BYTES - 1 - (Buffer.byteLength(head) % WORD_BYTES));
  const words = Buffer.concat(tables.map((table) => Buffer.from(table.buffer, table.byteOffset, table.byteLength)));
  return gzipSync(Buffer.concat([Buffer.from(`${head}${padding}\n`), littleEndian(words)]));
}

/** Throws when the file is damaged. */
export function decodeGraph(file: Uint8Array): StateGraph {
  const bytes = gunzipSync(file, { chunkSize: CHUNK_BYTES });
  let at = bytes.indexOf('\n') + 1;
  const { lengths, ...head } = JSON.parse(bytes.toString('utf8', 0, at)) as Head;
  littleEndian(bytes.subarray(at));
  const table = (nth: number): Uint32Array => {
    const words = new Uint32Array(bytes.buffer, bytes.byteOffset + at, lengths[nth]);
    at += words.byteLength;
    return words;
  };
  return StateGraph.fromStored({ ...head, states: table(0), offsets: table(1), stepActions: table(2), stepTargets: table(3) });
}
