/** Finds what an entry of the package exports, in the declaration files of the build. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Comment, type ModuleExportName, type Node, parseSync, type TSInterfaceHeritage } from 'oxc-parser';

export interface Member {
  readonly name: string;
  /** On one line, unless it has documented members of its own. */
  readonly signature: string;
  readonly text: string;
}

/** A type that an interface extends, whole or through `Omit` or `Pick`. */
export interface Parent {
  readonly type: Export;
  readonly without: readonly string[];
  readonly only: readonly string[] | undefined;
}

export interface Export {
  readonly name: string;
  /** The declaration file that has it. */
  readonly file: string;
  readonly isValue: boolean;
  /** Its documentation, without the example. */
  readonly text: string;
  readonly example: string | undefined;
  readonly isDeprecated: boolean;
  readonly declaration: string;
  /** Only an interface has them. Deprecated ones are left out. */
  readonly members: readonly Member[] | undefined;
  parents(): readonly Parent[];
}

interface DeclarationFile {
  readonly path: string;
  readonly source: string;
  readonly comments: readonly Comment[];
  /** The names that it imports from other packages, which document them. */
  readonly ofPackages: Set<string>;
  /** Finds a name that the file declares or imports. */
  lookUp(name: string): Export;
}

const TYPES: ReadonlySet<string> = new Set(['TSInterfaceDeclaration', 'TSTypeAliasDeclaration']);

const nameOf = (name: ModuleExportName): string => (name.type === 'Identifier' ? name.name : name.value);

function declaredBy(node: Node): readonly string[] {
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(({ id }) => (id.type === 'Identifier' ? [id.name] : []));
  return 'id' in node && node.id?.type === 'Identifier' ? [node.id.name] : [];
}

/** Reads the TSDoc comment before a node. */
function described({ start }: Node, { source, comments }: DeclarationFile): Pick<Export, 'text' | 'example' | 'isDeprecated'> {
  const comment = comments.findLast(({ end, value }) => end <= start && value.startsWith('*') && source.slice(end, start).trim() === '');
  const lines = (comment?.value ?? '')
    .replace(/^\*/, '')
    .split('\n')
    .map((line) => line.replace(/^\s*\* ?/, '').trimEnd());
  const [text = '', example] = lines.join('\n').split(/\s*@example\s+/);
  const plain = text.replace(/@param (\w+)/g, '`$1`:').replace(/@deprecated/, 'Deprecated.');
  return { text: plain.trim().replace(/\s*\n\s*/g, ' '), example: example?.trim(), isDeprecated: text.includes('@deprecated') };
}

function membersOf(nodes: readonly Node[], file: DeclarationFile): readonly Member[] {
  return nodes.flatMap((node) => {
    const { text, isDeprecated } = described(node, file);
    const code = file.source.slice(node.start, node.end).replace(/^readonly |;$/g, '');
    const signature = code.includes('/**')
      ? code.replace(/^ {4}/gm, '')
      : code.replace(/\s*\n\s*(?:readonly )?/g, ' ').replaceAll('; }', ' }');
    return isDeprecated ? [] : [{ name: /^[\w$]*/.exec(code)?.[0] ?? '', signature, text }];
  });
}

function parentOf({ start, end }: TSInterfaceHeritage, file: DeclarationFile): Parent {
  const text = file.source.slice(start, end);
  const [, operator, name = ''] = /^(?:(Omit|Pick)<)?(\w+)/.exec(text) ?? [];
  const keys = text.match(/(?<=')\w+(?=')/g) ?? [];
  return { type: file.lookUp(name), without: operator === 'Omit' ? keys : [], only: operator === 'Pick' ? keys : undefined };
}

/** @param statement is the declaration, or the export around it */
function exportOf(name: string, declaration: Node, statement: Node, file: DeclarationFile): Export {
  const isInterface = declaration.type === 'TSInterfaceDeclaration';
  return {
    name,
    file: file.path,
    isValue: !TYPES.has(declaration.type),
    ...described(statement, file),
    declaration: file.source
      .slice(statement.start, statement.end)
      .replace(/^(?:export )?(?:declare )?/, '')
      .replace(/^ +#private;\n/m, ''),
    members: isInterface ? membersOf(declaration.body.body, file) : undefined,
    parents: () =>
      isInterface
        ? declaration.extends
            .filter(({ start, end }) => !file.ofPackages.has(file.source.slice(start, end)))
            .map((parent) => parentOf(parent, file))
        : [],
  };
}

/** Adds an overload, or a type with the name of a value. */
const merged = (before: Export, next: Export): Export => ({
  ...(before.text === '' ? next : before),
  isValue: before.isValue || next.isValue,
  declaration: `${before.declaration}\n${next.declaration}`,
});

/** The exports of a `.d.ts` file, by name. */
export function exportsOf(path: string): ReadonlyMap<string, Export> {
  const source = readFileSync(path, 'utf8');
  const { program, comments } = parseSync(path, source);
  const from = (specifier: string): ReadonlyMap<string, Export> => exportsOf(join(dirname(path), specifier.replace(/\.js$/, '.d.ts')));
  const imported = new Map<string, () => Export | undefined>();
  const declared = new Map<string, Export>();
  const found = new Map<string, Export>();
  const file: DeclarationFile = {
    path,
    source,
    comments,
    ofPackages: new Set(),
    lookUp(name) {
      const one = declared.get(name) ?? imported.get(name)?.();
      if (one === undefined) throw new Error(`${path} uses ${name}, whose declaration was not found`);
      return one;
    },
  };
  for (const statement of program.body) {
    const isExport = statement.type === 'ExportNamedDeclaration';
    const declaration = (isExport ? statement.declaration : null) ?? statement;
    for (const name of declaredBy(declaration)) {
      const own = exportOf(name, declaration, statement, file);
      const before = declared.get(name);
      declared.set(name, before === undefined ? own : merged(before, own));
      if (isExport) found.set(name, file.lookUp(name));
    }
    if (statement.type === 'ImportDeclaration') {
      if (!statement.source.value.startsWith('.')) for (const { local } of statement.specifiers) file.ofPackages.add(local.name);
      for (const one of statement.specifiers)
        if (one.type === 'ImportSpecifier') imported.set(one.local.name, () => from(statement.source.value).get(nameOf(one.imported)));
    } else if (statement.type === 'ExportAllDeclaration') for (const [name, one] of from(statement.source.value)) found.set(name, one);
    if (!isExport) continue;
    const others = statement.source === null ? undefined : from(statement.source.value);
    for (const { local, exported, exportKind } of statement.specifiers) {
      const one = others === undefined ? file.lookUp(nameOf(local)) : others.get(nameOf(local));
      if (one === undefined) throw new Error(`${path} exports ${nameOf(local)}, whose declaration was not found`);
      const isValue = one.isValue && statement.exportKind !== 'type' && exportKind !== 'type';
      found.set(nameOf(exported), { ...one, name: nameOf(exported), isValue });
    }
  }
  return found;
}
