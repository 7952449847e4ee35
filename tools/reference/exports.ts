/** Finds what an entry of the package exports, in the declaration files of the build. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type ModuleExportName, type Node, parseSync } from 'oxc-parser';

export interface Export {
  readonly name: string;
  readonly isValue: boolean;
  /** Its documentation, without the example. */
  readonly text: string;
  readonly example: string | undefined;
  readonly isDeprecated: boolean;
  readonly declaration: string;
}

const TYPES: ReadonlySet<string> = new Set(['TSInterfaceDeclaration', 'TSTypeAliasDeclaration']);

const nameOf = (name: ModuleExportName): string => (name.type === 'Identifier' ? name.name : name.value);

function declaredBy(node: Node): readonly string[] {
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(({ id }) => (id.type === 'Identifier' ? [id.name] : []));
  return 'id' in node && node.id?.type === 'Identifier' ? [node.id.name] : [];
}

function described(comment: string): Pick<Export, 'text' | 'example' | 'isDeprecated'> {
  const lines = comment
    .replace(/^\*/, '')
    .split('\n')
    .map((line) => line.replace(/^\s*\* ?/, '').trimEnd());
  const [text = '', example] = lines.join('\n').split(/\s*@example\s+/);
  const plain = text.replace(/@param (\w+)/g, '`$1`:').replace(/@deprecated/, 'Deprecated.');
  return { text: plain.trim().replace(/\s*\n\s*/g, ' '), example: example?.trim(), isDeprecated: text.includes('@deprecated') };
}

/** The exports of a `.d.ts` file, by name. */
export function exportsOf(path: string): ReadonlyMap<string, Export> {
  const source = readFileSync(path, 'utf8');
  const { program, comments } = parseSync(path, source);
  const from = (specifier: string): ReadonlyMap<string, Export> => exportsOf(join(dirname(path), specifier.replace(/\.js$/, '.d.ts')));
  const imported = new Map<string, () => Export | undefined>();
  const found = new Map<string, Export>();
  for (const statement of program.body) {
    if (statement.type === 'ImportDeclaration') {
      for (const one of statement.specifiers)
        if (one.type === 'ImportSpecifier') imported.set(one.local.name, () => from(statement.source.value).get(nameOf(one.imported)));
    } else if (statement.type === 'ExportAllDeclaration') for (const [name, one] of from(statement.source.value)) found.set(name, one);
    if (statement.type !== 'ExportNamedDeclaration') continue;
    const { declaration, specifiers, source: other, exportKind } = statement;
    const others = other === null ? undefined : from(other.value);
    for (const { local, exported, exportKind: own } of specifiers) {
      const one = others === undefined ? imported.get(nameOf(local))?.() : others.get(nameOf(local));
      if (one === undefined) throw new Error(`${path} exports ${nameOf(local)}, whose declaration was not found`);
      found.set(nameOf(exported), { ...one, name: nameOf(exported), isValue: one.isValue && exportKind !== 'type' && own !== 'type' });
    }
    if (declaration === null) continue;
    const comment = comments.findLast(
      ({ end, value }) => end <= statement.start && value.startsWith('*') && source.slice(end, statement.start).trim() === '',
    );
    const text = source
      .slice(statement.start, statement.end)
      .replace(/^export (?:declare )?/, '')
      .replace(/^ +#private;\n/m, '');
    for (const name of declaredBy(declaration)) {
      // An overload, or a type with the name of a value.
      const before = found.get(name);
      const own = { name, isValue: !TYPES.has(declaration.type), ...described(comment?.value ?? ''), declaration: text };
      found.set(
        name,
        before === undefined
          ? own
          : {
              ...(before.text === '' ? own : before),
              isValue: before.isValue || own.isValue,
              declaration: `${before.declaration}\n${text}`,
            },
      );
    }
  }
  return found;
}
