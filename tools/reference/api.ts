/** The page of an entry of the package: first the names that users import, with their options and an example, and then the rest by name. */
import { relative, sep } from 'node:path';
import { LAYOUTS, type Section } from './api-layout.js';
import { type Export, exportsOf, type Member } from './exports.js';
import { GENERATED } from './markdown.js';

/** By a member's signature and description: the link to the type that has shown it first, on any page. */
export type DescribedMembers = Map<string, string>;

interface Page {
  readonly file: string;
  readonly described: DescribedMembers;
  /** Those that it has shown, each without the name of its export. One that differs only in that name is left out. */
  readonly examples: Set<string>;
  readonly root: string;
  readonly all: ReadonlyMap<string, Export>;
  /** The names that have a heading. */
  readonly shown: ReadonlySet<string>;
  /** The types that have one on the page of the main entry. */
  readonly shownInMain: ReadonlySet<string>;
}

const LIST = new Intl.ListFormat('en-GB');

/** A comment of a type that only repeats what its place on the page says. */
const OBVIOUS = /^(?:(?:The o|O)ptions of `[\w.()]+`|What the (?:handle|host) of [^.]+ besides [^.]+)\.$/;

const block = (code: string): readonly string[] => ['```ts', code, '```', ''];
const paragraph = (text = ''): readonly string[] => (text === '' ? [] : [text, '']);

/** The package has its sources, so the link also works in `node_modules`. */
function linkTo({ name, file }: Export, { root, shown, shownInMain }: Page): string {
  if (!shown.has(name) && shownInMain.has(name)) return `[\`${name}\`](kelpie-dst.md#${name.toLowerCase()})`;
  const source = relative(root, file)
    .split(sep)
    .slice(1)
    .join('/')
    .replace(/\.d\.ts$/, '.ts');
  return `[\`${name}\`](${shown.has(name) ? `#${name.toLowerCase()}` : `../../${source}`})`;
}

/** Its own members and those that it inherits from interfaces without a heading, and links to its other parents. */
function flattened(own: Export, page: Page): { members: readonly Member[]; links: readonly string[] } {
  const inherited = own.parents().map(({ type, without, only }) => {
    const isLinked = page.shown.has(type.name) || page.shownInMain.has(type.name) || type.members === undefined;
    if (isLinked) return { members: [], links: [linkTo(type, page) + without.map((name) => ` without \`${name}\``).join(' and')] };
    const all = flattened(type, page);
    return { ...all, members: all.members.filter(({ name }) => !without.includes(name) && (only?.includes(name) ?? true)) };
  });
  return { members: [...(own.members ?? []), ...inherited.flatMap((one) => one.members)], links: inherited.flatMap((one) => one.links) };
}

/** The members that no earlier type has shown, and a sentence that names the others. */
function withoutRepeats(type: Export, all: readonly Member[], { file, described }: Page): { members: readonly Member[]; repeats: string } {
  const members: Member[] = [];
  const namesByLink = new Map<string, readonly string[]>();
  for (const member of all) {
    const key = `${member.signature}: ${member.text}`;
    const link = member.text === '' ? undefined : described.get(key);
    if (link === undefined) {
      members.push(member);
      described.set(key, `[\`${type.name}\`](${file}#${type.name.toLowerCase()})`);
    } else namesByLink.set(link, [...(namesByLink.get(link) ?? []), `\`${member.name}\``]);
  }
  const repeats = [...namesByLink].map(([link, names]) => `It shares ${LIST.format(names)} with ${link}.`).join(' ');
  return { members, repeats };
}

function typeEntry(type: Export, page: Page): readonly string[] {
  const heading = [`#### \`${type.name}\``, '', ...paragraph(type.text.replace(OBVIOUS, ''))];
  if (type.members === undefined) return [...heading, ...block(type.declaration)];
  const { members: all, links } = flattened(type, page);
  const { members, repeats } = withoutRepeats(type, all, page);
  const items = members.flatMap(({ signature, text }) =>
    signature.includes('\n')
      ? [`- ${text}`.trimEnd(), '', ...block(signature).map((lines) => lines.replace(/^(?=.)/gm, '  '))]
      : [`- \`${signature}\`${text === '' ? '' : `: ${text}`}`],
  );
  return [
    ...heading,
    ...paragraph(items.join('\n').trimEnd()),
    ...paragraph(repeats),
    ...paragraph(links.length === 0 ? '' : `It also has the members of ${links.join(' and ')}.`),
  ];
}

/** The example comes first, since it says more than the signature. That of a constant would only repeat its type. */
function valueEntry({ name, text, example = '', declaration }: Export, { examples }: Page): readonly string[] {
  const isCallable = /^(?:function|class) |^const \w+: [<(]/.test(declaration);
  const pattern = example.replaceAll(name, '');
  const isNew = !examples.has(pattern);
  examples.add(pattern);
  return [
    `### \`${name}\``,
    '',
    ...paragraph(text),
    ...(isNew ? block(example) : []),
    ...(isCallable ? ['Declaration:', '', ...block(declaration)] : []),
  ];
}

function sectionOf({ title, opening, topics }: Section, page: Page): readonly string[] {
  const named = (name: string): Export => {
    const found = page.all.get(name);
    if (found === undefined) throw new Error(`api-layout.ts names ${name}, which the entry does not export`);
    return found;
  };
  const entries = topics.flatMap(([name, ...types]) => [
    ...valueEntry(named(name), page),
    ...types.flatMap((type) => typeEntry(named(type), page)),
  ]);
  return [`## ${title}`, '', ...paragraph(opening), ...entries];
}

function restOf(page: Page): readonly string[] {
  const rest = [...page.all.values()]
    .filter(({ name }) => !page.shown.has(name))
    .sort((a, b) => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1));
  const described = (one: Export): string => `- ${linkTo(one, page)}: ${one.text.replace(/(?<=\.) [A-Z`].*/, '')}`;
  const types = rest.filter(({ isValue }) => !isValue).map((one) => linkTo(one, page));
  const sections = [
    ['Other functions, classes and constants', rest.filter(({ isValue }) => isValue).map(described)],
    ['Other types', types.length === 0 ? [] : ['Each link opens the documented source.', '', types.join(',\n')]],
  ] as const;
  return sections.flatMap(([title, lines]) => (lines.length === 0 ? [] : [`## ${title}`, '', ...lines, '']));
}

const namesIn = (sections: readonly Section[]): ReadonlySet<string> => new Set(sections.flatMap(({ topics }) => topics.flat()));

export const apiFileOf = (specifier: string): string => `${specifier.replaceAll('/', '-')}.md`;

/** Throws for a value without a description or an example. @param root of the repository, after a build */
export function apiPage(root: string, specifier: string, declarations: string, described: DescribedMembers): string {
  const all = exportsOf(declarations);
  const values = [...all.values()].filter(({ isValue }) => isValue);
  const bare = values.find(({ text, example }) => text === '' || example === undefined);
  if (bare !== undefined) throw new Error(`the export ${bare.name} needs a TSDoc comment with an @example`);
  const sections = LAYOUTS[specifier] ?? [{ title: 'Functions and constants', topics: values.map(({ name }) => [name] as const) }];
  const page = {
    file: apiFileOf(specifier),
    described,
    examples: new Set<string>(),
    root,
    all,
    shown: namesIn(sections),
    shownInMain: namesIn(LAYOUTS['kelpie-dst'] ?? []),
  };
  const contents = sections.map(
    ({ title, topics }) => `| ${title} | ${topics.map(([name]) => `[\`${name}\`](#${name.toLowerCase()})`).join(', ')} |`,
  );
  return [
    `# \`${specifier}\``,
    '',
    GENERATED,
    '',
    ...(sections.length === 1 ? [] : ['| Task | Names |', '| --- | --- |', ...contents, '']),
    ...sections.flatMap((section) => sectionOf(section, page)),
    ...restOf(page),
  ].join('\n');
}
