/** YAML as plain data. The package's own conversion searches the document for each alias, and converts a merged map again for each use. */
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

const narrowed = (value: unknown): unknown => (typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value);

/** An alias is the same object as its anchor, so the result may contain itself. Integers beyond 2^53 are bigints. */
export function parseYaml(text: string): unknown {
  const yaml = require('yaml') as typeof import('yaml');
  const { contents, errors } = yaml.parseDocument(text, { schema: 'core', merge: false, uniqueKeys: false, intAsBigInt: true });
  if (errors[0] !== undefined) throw errors[0];
  const anchors = new Map<string, unknown>();

  function addPair(map: object, key: string, value: unknown): void {
    const isMerge = key === '<<';
    const entries = isMerge ? [value].flat().flatMap((source) => Object.entries(source ?? {})) : [[key, value] as const];
    for (const [name, one] of entries) {
      if (isMerge && Object.hasOwn(map, name)) continue;
      // An assignment would take `__proto__` for the prototype.
      Object.defineProperty(map, name, { value: one, enumerable: true, configurable: true, writable: true });
    }
  }

  function valueOf(node: unknown): unknown {
    if (!yaml.isNode(node)) return null;
    if (yaml.isAlias(node)) {
      if (!anchors.has(node.source)) throw new SyntaxError(`the alias *${node.source} has no anchor before it`);
      return anchors.get(node.source);
    }
    const value = yaml.isScalar(node) ? narrowed(node.value) : yaml.isSeq(node) ? [] : {};
    if (node.anchor !== undefined) anchors.set(node.anchor, value);
    if (yaml.isSeq(node)) for (const item of node.items) (value as unknown[]).push(valueOf(item));
    if (yaml.isMap(node)) for (const pair of node.items) addPair(value as object, String(valueOf(pair.key)), valueOf(pair.value));
    return value;
  }

  return valueOf(contents);
}
