/** The files that the app has written, as facts. */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { RunningProcess } from '../../core/environment.js';
import type { Session } from '../../sim/disk/session.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Fact } from '../facts.js';
import { fileSource, partsOf, structured } from '../sources.js';

export function contentOfBytes(bytes: Uint8Array): unknown {
  if (!isUtf8(bytes)) return createHash('sha256').update(bytes).digest('base64url');
  const text = Buffer.from(bytes).toString();
  const whole = structured(text);
  return whole === text && text.includes('\n') ? text.split('\n').map((line) => structured(line)) : whole;
}

export function fileFacts({ platform }: RunningProcess): readonly Fact[] {
  const files = (platform.disk as Session).device.tree.writtenFiles();
  return [...files].map(([path, bytes, isAppendOnly]) => {
    const parts = partsOf(path);
    return [fileSource(path), { path: parts, content: contentOfBytes(bytes) } as JsonValue, { name: Object.values(parts), isAppendOnly }];
  });
}
