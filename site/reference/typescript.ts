// Prints the TypeScript library's reference as Markdown, from what TypeDoc finds in its declarations.
import { resolve } from 'node:path';
import { Application, Comment, ReflectionKind } from 'typedoc';
import type { DeclarationReflection, Reflection, SignatureReflection, SomeType, TypeParameterReflection } from 'typedoc';

const WIDTH = 100;

const commentOf = (part?: Reflection) => Comment.combineDisplayParts(part?.comment?.summary).trim();
const code = (lines: string[]) => ['```typescript', ...lines, '```'].join('\n');
const typeOf = (type?: SomeType) => String(type).replaceAll('<ArrayBufferLike>', '');
const declared = (part: Reflection & { type?: SomeType }) =>
  `${part.name}${part.flags.isOptional ? '?' : ''}: ${typeOf(part.type)}`;

function generics(parameters: TypeParameterReflection[] = []): string {
  const names = parameters.map((each) => (each.default ? `${each.name} = ${typeOf(each.default)}` : each.name));
  return names.length ? `<${names.join(', ')}>` : '';
}

function item(name: string, comment: string): string {
  return `- \`${name}\`${comment && ` — ${comment.replaceAll(/\s+/g, ' ')}`}`;
}

function call(signature: SignatureReflection): string[] {
  const constructs = signature.kindOf(ReflectionKind.ConstructorSignature);
  const start = `${constructs ? 'new ' : ''}${signature.name}${generics(signature.typeParameters)}(`;
  const end = constructs ? ')' : `): ${typeOf(signature.type)}`;
  const parameters = signature.parameters ?? [];
  const line = start + parameters.map(declared).join(', ') + end;
  return [
    code(line.length <= WIDTH ? [line] : [start, ...parameters.map((each) => `  ${declared(each)},`), end]),
    constructs ? '' : commentOf(signature),
    parameters.filter(commentOf).map((each) => item(each.name, commentOf(each))).join('\n'),
  ];
}

const calls = (member: DeclarationReflection) => member.signatures?.flatMap(call) ?? [];

function properties(owner: DeclarationReflection): string {
  const lines = owner.getChildrenByKind(ReflectionKind.Property | ReflectionKind.Accessor).map((each) => {
    const part = each.getSignature ?? each;
    const signature = each.type?.type === 'reflection' ? each.type.declaration.signatures?.[0] : undefined;
    return item(declared(part), commentOf(part) || commentOf(signature));
  });
  return lines.join('\n');
}

function classSection(owner: DeclarationReflection, level: string): string[] {
  // Only `Client.topic` makes a Topic.
  const constructors = owner.name === 'Topic' ? [] : owner.getChildrenByKind(ReflectionKind.Constructor);
  return [
    `${level} ${owner.name}`,
    commentOf(owner),
    ...constructors.flatMap(calls),
    properties(owner) && 'Properties:',
    properties(owner),
    ...owner.getChildrenByKind(ReflectionKind.Method).flatMap((each) => [`${level}# ${owner.name}.${each.name}`, ...calls(each)]),
  ];
}

function aliasSection(alias: DeclarationReflection): string[] {
  const name = alias.name + generics(alias.typeParameters);
  const heading = `### ${alias.name}`;
  // TypeDoc gives a plain object type its properties instead of a type.
  if (!alias.type) return [heading, commentOf(alias), alias.typeParameters ? code([`type ${name}`]) : '', properties(alias)];
  const line = `type ${name} = ${typeOf(alias.type)}`;
  const separator = { union: '|', intersection: '&' }[alias.type.type as string];
  const parts = 'types' in alias.type && line.length > WIDTH ? alias.type.types : [];
  const lines = parts.length ? [`type ${name} =`, ...parts.map((each) => `  ${separator} ${typeOf(each)}`)] : [line];
  return [heading, code(lines), commentOf(alias)];
}

const application = await Application.bootstrap({
  entryPoints: [resolve(import.meta.dirname, 'exports.d.ts')],
  tsconfig: resolve(import.meta.dirname, 'tsconfig.json'),
  excludeExternals: true,
  disableSources: true,
  readme: 'none',
  logLevel: 'Warn',
  sort: ['source-order'],
});
const library = await application.convert();
if (!library) throw new Error("TypeDoc can't read the library's declarations");

const classes = library.getChildrenByKind(ReflectionKind.Class);
const isError = (each: DeclarationReflection) => each.extendedTypes?.some((base) => typeOf(base).endsWith('Error'));
const paragraphs = [
  ...classes.filter((each) => !isError(each)).flatMap((each) => classSection(each, '##')),
  '## Errors',
  ...classes.filter(isError).flatMap((each) => classSection(each, '###')),
  '## Types',
  ...library.getChildrenByKind(ReflectionKind.TypeAlias).flatMap(aliasSection),
  '## Testing',
  'Import this from `rustqueue/testing`.',
  ...library.getChildrenByKind(ReflectionKind.Function).flatMap((each) => [`### ${each.name}`, ...calls(each)]),
];
console.log(paragraphs.filter(Boolean).join('\n\n'));
