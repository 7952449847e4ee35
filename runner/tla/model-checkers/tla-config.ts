/** Reads configurations of TLC, and the tags that this project adds in comments. */
import { ModelCheckError } from './model-check-error.js';
import { TlaSyntaxError, withoutComments } from './tla/tokens.js';

export interface TlaConfig {
  readonly specification?: string;
  readonly init?: string;
  readonly next?: string;
  readonly invariants: readonly string[];
  readonly properties: readonly string[];
  /** Each as in the file, such as `Bug = "None"`. */
  readonly constants: readonly string[];
  readonly checkDeadlock: boolean;
  readonly constraints: readonly string[];
  readonly actionConstraints: readonly string[];
  readonly symmetry?: string;
  readonly view?: string;
  readonly postconditions: readonly string[];
  /** Those five and `ALIAS` as they are written, such as `SYMMETRY Permutations`. The state graph is incomplete with most of them. */
  readonly searchOptions: readonly string[];
  /** `\* expects: Name`: the invariant that must be violated. */
  readonly expects?: string;
  /** `\* engine: tlc`: only TLC can check it. */
  readonly engine?: string;
  /** Present if its model values were rewritten as strings: their names. The embedded engine still treats them as model values. */
  readonly quotedNames?: readonly string[];
}

/** The line of a configuration that lists its `quotedNames`. */
export const quotedNamesTag = (names: readonly string[]): string => `\\* quoted: {${names.join(',')}}`;

const SECTION =
  /^(SPECIFICATION|INIT|NEXT|INVARIANTS?|PROPERT(?:Y|IES)|CONSTANTS?|CHECK_DEADLOCK|SYMMETRY|CONSTRAINTS?|ACTION_CONSTRAINTS?|VIEW|ALIAS|POSTCONDITIONS?)\b/;

/** A string, or a word that may begin a section in the middle of a line. */
const WORD = /"[^"]*"|\w+/g;

const SEARCH_OPTION = /^(?:SYMMETRY|VIEW|ALIAS|POSTCONDITIONS?|(?:ACTION_)?CONSTRAINTS?)$/;

/** The configuration without its comments. Throws ModelCheckError for one that has no end. */
export function bareConfig(text: string, name: string): string {
  try {
    return withoutComments(text);
  } catch (error) {
    throw error instanceof TlaSyntaxError ? new ModelCheckError('config', `${name} has a comment without an end; add its '*)'`) : error;
  }
}

/** Reads a configuration. Throws ModelCheckError for a text without a keyword at its beginning. */
export function parseConfig(text: string, name: string): TlaConfig {
  const bare = bareConfig(text, name);
  const sections = new Map<string, string[]>();
  let current: string[] | undefined;
  for (const line of bare.replaceAll(WORD, (word) => (SECTION.test(word) ? `\n${word}` : word)).split('\n')) {
    let rest = line.trim();
    const keyword = SECTION.exec(rest)?.[1];
    if (keyword !== undefined) {
      const section = keyword.replace(/^PROPERTIES$/, 'PROPERTY').replace(/^(INVARIANT|CONSTANT)S$/, '$1');
      current = sections.get(section) ?? [];
      sections.set(section, current);
      rest = rest.slice(keyword.length).trim();
    }
    if (rest === '') continue;
    if (current === undefined)
      throw new ModelCheckError('config', `${name} begins with '${rest}'; it must begin with a keyword such as SPECIFICATION`);
    current.push(rest);
  }
  const words = (section: string): string[] => (sections.get(section) ?? []).flatMap((line) => line.match(/[^\s,]+/g) ?? []);
  const one = (section: string): string | undefined => {
    const [first, second] = words(section);
    if (second === undefined) return first;
    throw new ModelCheckError(
      'config',
      `${name} has '${second}' after '${section} ${first}'; ${section} takes one name, so remove it or write a keyword`,
    );
  };
  if (!['TRUE', 'FALSE'].includes(one('CHECK_DEADLOCK') ?? 'TRUE'))
    throw new ModelCheckError('config', `${name}: CHECK_DEADLOCK must be TRUE or FALSE`);
  const tag = (word: string): string | undefined => new RegExp(`^\\\\\\*\\s*${word}:\\s*(\\S+)\\s*$`, 'm').exec(text)?.[1];
  const quoted = tag('quoted');
  return {
    ...defined('specification', one('SPECIFICATION')),
    ...defined('init', one('INIT')),
    ...defined('next', one('NEXT')),
    invariants: words('INVARIANT'),
    properties: words('PROPERTY'),
    constants: sections.get('CONSTANT') ?? [],
    checkDeadlock: one('CHECK_DEADLOCK') !== 'FALSE',
    constraints: [...words('CONSTRAINT'), ...words('CONSTRAINTS')],
    actionConstraints: [...words('ACTION_CONSTRAINT'), ...words('ACTION_CONSTRAINTS')],
    ...defined('symmetry', one('SYMMETRY')),
    ...defined('view', one('VIEW')),
    postconditions: [...words('POSTCONDITION'), ...words('POSTCONDITIONS')],
    searchOptions: [...sections].flatMap(([section, lines]) => (SEARCH_OPTION.test(section) ? [`${section} ${lines.join(' ')}`] : [])),
    ...defined('expects', tag('expects')),
    ...defined('engine', tag('engine')),
    ...(quoted !== undefined && { quotedNames: quoted.match(/\w+/g) ?? [] }),
  };
}

function defined<Key extends string>(key: Key, value: string | undefined): { readonly [K in Key]?: string } {
  return value === undefined ? {} : ({ [key]: value } as { readonly [K in Key]?: string });
}
