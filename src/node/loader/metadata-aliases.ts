/**
 * oxc compiles one file at a time, and writes `Object` into the metadata of decorators for a type alias. NestJS would then not convert such a
 * parameter, and TypeORM would reject such a column. So each alias is first replaced by a type for which oxc writes the same as tsc.
 */
import type { Class, Node, TSTypeReference } from 'oxc-parser';
import type { Declarations } from './declarations.js';
import { library } from './libraries.js';
import { type Kind, kindOf } from './type-kinds.js';

export type Replacement = readonly [start: number, end: number, type: string];

const SPELLINGS: Readonly<Partial<Record<Kind, string>>> = {
  string: 'string',
  number: 'number',
  boolean: 'boolean',
  bigint: 'bigint',
  symbol: 'symbol',
  array: '[]',
  function: '(() => void)',
};

/** The names in a class that can decide metadata. */
function referencesIn(node: Node | null | undefined): readonly TSTypeReference[] {
  if (node === null || node === undefined) return [];
  if (node.type === 'TSTypeReference') return [node];
  if (node.type === 'TSUnionType' || node.type === 'TSIntersectionType') return node.types.flatMap(referencesIn);
  if (node.type === 'TSParameterProperty') return referencesIn(node.parameter);
  if (node.type === 'AssignmentPattern') return referencesIn(node.left);
  if (node.type === 'MethodDefinition') return below(node.value, [...node.value.params, node.value.returnType]);
  return 'typeAnnotation' in node ? referencesIn(node.typeAnnotation) : [];
}

/** Without the names that a type parameter hides. */
function below({ typeParameters }: Pick<Class, 'typeParameters'>, parts: readonly (Node | null | undefined)[]): readonly TSTypeReference[] {
  const hidden = typeParameters?.params.map(({ name }) => name.name) ?? [];
  return parts.flatMap(referencesIn).filter(({ typeName }) => typeName.type !== 'Identifier' || !hidden.includes(typeName.name));
}

/** Reads the files that this one imports types from, so call it while `loading`. */
export function aliasesIn(path: string, source: string, declarations: Declarations, hasStrictNull: boolean): readonly Replacement[] {
  const { node: program, scope } = declarations.file(path, source);
  const references: TSTypeReference[] = [];
  new (library('oxc-parser').Visitor)({ ClassDeclaration: (node) => void references.push(...below(node, node.body.body)) }).visit(program);
  return references.flatMap((reference): readonly Replacement[] => {
    const type = SPELLINGS[kindOf(reference, { declarations, scope }, hasStrictNull)];
    return type === undefined ? [] : [[reference.start, reference.end, type]];
  });
}
