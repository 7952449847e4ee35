/** Packs the checkout as `npm publish` would, without building it again. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

/** Returns the path of the archive. CI packs once for all its steps, and names the result in KELPIE_DST_ARCHIVE. */
export function pack(root: string, destination: string): string {
  const packed = process.env['KELPIE_DST_ARCHIVE'];
  if (packed !== undefined) return packed;
  const args = ['pack', '--silent', '--ignore-scripts', '--pack-destination', destination];
  const output = execFileSync('npm', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  return join(destination, output.trim().split('\n').at(-1) ?? '');
}
