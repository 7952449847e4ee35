/** The imports of a TypeScript file, as a parser reports them: static and dynamic ones, re-exports, and those of types. */
import { posix } from 'node:path';
import { type Expression, parseSync, Visitor } from 'oxc-parser';

export interface SourceFile {
  /** From the root of the project, with `/`. */
  readonly path: string;
  readonly text: string;
}

export interface Import {
  /** Undefined for a name that is computed at run time. */
  readonly specifier: string | undefined;
  /** Path of the imported file; undefined for packages. */
  readonly target: string | undefined;
  readonly typesOnly: boolean;
}

const parsed = new WeakMap<SourceFile, readonly Import[]>();

/** Throws for a file with a syntax error, whose imports would be incomplete. */
export function importsOf(file: SourceFile): readonly Import[] {
  const imports = parsed.get(file) ?? parse(file);
  parsed.set(file, imports);
  return imports;
}

const literalOf = (source: Expression): string | undefined =>
  source.type === 'Literal' && typeof source.value === 'string' ? source.value : undefined;

function parse({ path, text }: SourceFile): Import[] {
  const { program, errors } = parseSync(path, text);
  if (errors[0] !== undefined) throw new Error(`${path} does not parse: ${errors[0].message}`);
  const found: Import[] = [];
  const add = (specifier: string | undefined, typesOnly: boolean): void => {
    const target = specifier?.startsWith('.') === true ? posix.join(posix.dirname(path), specifier).replace(/\.js$/, '.ts') : undefined;
    found.push({ specifier, target, typesOnly });
  };
  new Visitor({
    ImportDeclaration({ source, importKind, specifiers }) {
      const allTypes = specifiers.length > 0 && specifiers.every((one) => one.type === 'ImportSpecifier' && one.importKind === 'type');
      add(source.value, importKind === 'type' || allTypes);
    },
    ExportNamedDeclaration({ source, exportKind, specifiers }) {
      if (source !== null) add(source.value, exportKind === 'type' || specifiers.every((one) => one.exportKind === 'type'));
    },
    ExportAllDeclaration: ({ source, exportKind }) => add(source.value, exportKind === 'type'),
    ImportExpression: ({ source }) => add(literalOf(source), false),
    TSImportType: ({ source }) => add(source.value, true),
  }).visit(program);
  return found;
}
