import { expect, it } from 'vitest';
import { decodeRecord, encodeRecord } from './sealed.js';

const FIELDS = { name: 'string' };
const decode = (stored: Uint8Array, fields: object = FIELDS) => decodeRecord(stored, 'the record', fields);

it('parses equal records once, and lets no reader change them for another', () => {
  const record = decode(encodeRecord({ name: 'n1', tokens: [[1, 2]] }));
  expect(decode(encodeRecord({ name: 'n1', tokens: [[1, 2]] }))).toBe(record);
  expect(() => record.tokens[0].push(3)).toThrow(TypeError);
  expect(() => Object.assign(record, { name: 'n2' })).toThrow(TypeError);
});

it.each(['n1', 'nœud'])('finds damage in every byte of the known record %s', (name) => {
  const stored = encodeRecord({ name });
  for (let at = 0; at < stored.length; at++) {
    expect(decode(stored)).toEqual({ name });
    stored[at] ^= 1;
    expect(() => decode(stored), `byte ${at}`).toThrow(expect.objectContaining({ code: 'corrupted' }));
    stored[at] ^= 1;
  }
  expect(() => decode(Uint8Array.of(...stored, 32))).toThrow('its checksum is');
});

it('does not take damaged bytes for the characters of a known record', () => {
  const stored = encodeRecord({ name: 'é' });
  decode(stored);
  expect(() => decode(Uint8Array.of(...stored.subarray(0, 6), ...Buffer.from('{"name":"é"}', 'latin1')))).toThrow('its checksum is');
});

it('checks a known record again for other fields', () => {
  const stored = encodeRecord({ name: 'n1' });
  decode(stored);
  expect(() => decode(stored, { life: 'number' })).toThrow('its field life must be a number');
});
