// Writes the reference page of each client library, or with --check fails if one is out of date. Its arguments are
// [--check] PYTHON, where PYTHON has Griffe.
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { slug } from 'github-slugger';
import { read, ROOT } from '../.vitepress/repository.ts';

const { values, positionals } = parseArgs({ options: { check: { type: 'boolean' } }, allowPositionals: true });
const GENERATORS: Record<string, [string, ...string[]]> = {
  Python: [positionals[0] ?? 'python3', 'python.py'],
  TypeScript: [process.execPath, 'typescript.ts'],
  Go: ['go', 'run', '.', resolve(ROOT, 'clients/go')],
};

/** Links each name in backquotes to its section, outside code blocks and that section itself. */
function withLinks(markdown: string): string {
  const names = new Set(markdown.match(/(?<=^#+ )\S+$/gm));
  let section = '';
  return markdown.replaceAll(/^```.*?^```|^#+ (\S+)$|`([\w.]+)`/gms, (text, heading?: string, name?: string) => {
    section = heading ?? section;
    return name && names.has(name) && name !== section ? `[${text}](#${slug(name)})` : text;
  });
}

function page(language: string, [program, ...words]: [string, ...string[]]): string {
  const folder = `clients/${language.toLowerCase()}`;
  const body = execFileSync(program, words, { cwd: import.meta.dirname, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  return `# ${language} library

<!-- scripts/site --fix writes this page from the comments in ${folder}. -->

This page lists every call, option and error of the ${language} library. [Its README](../../${folder}/README.md) shows how to
install it, and [Client libraries](libraries.md) describes the behaviour that all three libraries share.

${withLinks(body).trim()}
`;
}

let failed = 0;
for (const [language, generator] of Object.entries(GENERATORS)) {
  const path = `docs/reference/${language.toLowerCase()}.md`;
  const wanted = page(language, generator);
  if (!values.check) writeFileSync(resolve(ROOT, path), wanted);
  const current = existsSync(resolve(ROOT, path)) && read(path) === wanted;
  console.log(current ? `ok   ${path} is up to date` : `FAIL ${path} is out of date; \`scripts/site --fix\` rewrites it`);
  if (!current) failed++;
}
console.log(`${Object.keys(GENERATORS).length - failed} passed, ${failed} failed`);
process.exitCode = failed ? 1 : 0;
