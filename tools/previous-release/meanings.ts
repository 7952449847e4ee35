/**
 * Finds the released exports and members that the package now declares or describes differently. A new meaning of an option
 * changes no type, and may fail no test, but its description has to change.
 */
import { type Export, exportsOf } from '../reference/exports.js';
import { entriesOf } from '../reference/pages.js';

/** Descriptions with their declarations, by names such as `check`, `Sim.eventually` and `kelpie:Context.state`. */
export type Meanings = ReadonlyMap<string, string>;

/** With its comment, and with its further lines, which are indented more or close a bracket. */
const MEMBER =
  /^(?: {4}\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)? {4}(?:(?:readonly|static|get|set) )*\[?([\w$]+|'[^']+').*\n(?:(?: {5}| {4}[})\]]).*\n)*/gm;

/** Where a comment breaks its lines means nothing. */
const flattened = (text: string): string =>
  text
    .replace(/\/\*\*|\*\/|^ *\* /gm, ' ')
    .replace(/\s+/g, ' ')
    .trim();

export function meaningsOf(exports: Iterable<Pick<Export, 'name' | 'text' | 'declaration'>>, prefix = ''): Meanings {
  const meanings = new Map<string, string>();
  const add = (name: string, text: string): void => void meanings.set(name, flattened(`${meanings.get(name) ?? ''} ${text}`));
  for (const { name, text: description, declaration } of exports) {
    add(prefix + name, `${description} ${declaration.replace(MEMBER, '')}`);
    for (const [text, member = ''] of declaration.matchAll(MEMBER)) add(`${prefix}${name}.${member}`, text);
  }
  return meanings;
}

/** @param root of a package, with the declaration files of its entries */
export const meaningsIn = (root: string): Meanings =>
  new Map(
    entriesOf(root).flatMap(({ specifier, declarations }) => {
      const entry = specifier.split('/').slice(1).join('-');
      return [...meaningsOf(exportsOf(declarations).values(), entry === '' ? '' : `${entry}:`)];
    }),
  );

/** Empty if exactly the listed ones have changed. */
export function problemsOfMeanings(then: Meanings, now: Meanings, listed: readonly string[]): readonly string[] {
  if (then.size === 0) return ['the release has no export, so no meaning was compared'];
  const changed = [...then.keys()].filter((name) => now.get(name) !== then.get(name));
  return [
    ...changed
      .filter((name) => !listed.includes(name))
      .map((name) => `changed: ${name}\n  then: ${then.get(name)}\n  now:  ${now.get(name) ?? '(missing)'}`),
    ...listed.filter((name) => !changed.includes(name)).map((name) => `listed as changed, but is as it was: ${name}`),
  ];
}
