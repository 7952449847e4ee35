/** Reads a spec of a user: a module, its configuration, and the modules beside it that it uses. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../../src/core/usage-error.js';
import { decodeText } from '../../../src/text/text-file.js';
import type { Spec } from './spec-catalogue.js';
import { codeOf } from './tla/tokens.js';
import { parseConfig } from './tla-config.js';
import type { Model } from '../../../src/core/tla.js';

/** Reads `path`, which ends in `.tla`, and `configPath`; without it the file beside the module with its name. Throws UsageError. */
export function readModel(path: string, configPath: string = path.replace(/\.tla$/, '.cfg')): Model {
  const source = read(path, 'a TLA+ module');
  const module = basename(path, '.tla');
  const named = /-{4,}[ \t]*MODULE[ \t]+(\w+)/m.exec(source)?.[1];
  if (named !== module)
    throw new UsageError(
      named === undefined
        ? `'${path}' has no line '---- MODULE ${module} ----'; is it a TLA+ module?`
        : `'${path}' has the module ${named}, and TLC needs equal names; rename one of them`,
    );
  const config = read(configPath, 'a configuration; name it with --config');
  const others = usedBy(source, dirname(path), new Set([module]));
  return { module, source, configName: basename(configPath), config, ...(others.length === 0 ? {} : { others }) };
}

/** A spec that has only this configuration. */
export function specOf(model: Model): Spec {
  const parsed = parseConfig(model.config, model.configName);
  const good = { name: model.configName.replace(/\.cfg$/, ''), variant: '', parsed, model };
  return { module: model.module, folder: '', summary: '', source: model.source, good, bugs: [], liveness: [] };
}

/** TLC accepts other encodings in comments. */
function textOf(bytes: Buffer): string {
  try {
    return decodeText(bytes);
  } catch {
    return bytes.toString('utf8');
  }
}

function read(path: string, what: string): string {
  try {
    return textOf(readFileSync(path));
  } catch (error) {
    throw new UsageError(`'${path}' cannot be read as ${what}: ${(error as Error).message}`);
  }
}

/** The modules in this folder that the source extends or instantiates, directly or through others. The rest belongs to TLC. */
function usedBy(source: string, folder: string, known: Set<string>): readonly { readonly module: string; readonly source: string }[] {
  const text = codeOf(source);
  const names = [
    ...(/\bEXTENDS\s+(\w+(?:\s*,\s*\w+)*)/.exec(text)?.[1] ?? '').split(/[\s,]+/),
    ...[...text.matchAll(/\bINSTANCE\s+(\w+)/g)].map(([, name = '']) => name),
  ];
  return names.flatMap((module) => {
    const path = join(folder, `${module}.tla`);
    if (module === '' || known.has(module) || !existsSync(path)) return [];
    known.add(module);
    const other = read(path, 'a TLA+ module');
    return [{ module, source: other }, ...usedBy(other, folder, known)];
  });
}
