// Collects the site's pages: all of docs/, and every other file that they lead to, so that no link needs the repository.
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, posix, resolve } from 'node:path';
import { follow, INDEX, parse, read, ROOT } from './repository.ts';

export const PAGES = resolve(ROOT, 'build/site-pages');
// Highlighting is most of the build's work, so it's only for the kinds of file that users copy from.
const HIGHLIGHTED = new Set(['go', 'js', 'json', 'py', 'toml', 'ts', 'yaml']);
const UNLISTED = /^(\.|node_modules$|__pycache__$|package-lock\.json$|go\.sum$)/;

/** The page that shows a file. The manual is at the top of the site, and all else is under `repository/`. */
export function pageOf(path: string): string {
  // VitePress skips hidden folders, such as .github.
  const place = path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path.replace(/^\./, '')}`;
  return place.endsWith('.md') ? place.replace(/(^|\/)README\.md$/, '$1index.md') : `${place}.md`;
}

export const imageOf = (path: string): string => `images/${path}`;

function listing(folder: string): string {
  const names = readdirSync(resolve(ROOT, folder)).filter((name) => name !== 'README.md' && !UNLISTED.test(name));
  return names.map((name) => `- [\`${name}\`](${encodeURI(name)})\n`).join('');
}

function sourceListing(path: string): string {
  const source = read(path);
  const extension = posix.extname(path).slice(1);
  const fence = '`'.repeat(Math.max(2, ...(source.match(/`+/g) ?? []).map((run) => run.length)) + 1);
  return `# \`${path}\`\n\n${fence}${HIGHLIGHTED.has(extension) ? extension : 'text'}\n${source.trimEnd()}\n${fence}\n`;
}

function markdownOf(path: string): string {
  const folder = posix.dirname(path);
  if (!path.endsWith('.md')) return sourceListing(path);
  if (!existsSync(resolve(ROOT, path))) return `# \`${folder}\`\n\n${listing(folder)}`;
  // Whoever opens an example wants its code too.
  return path.startsWith('examples/') ? `${read(path)}\n## Files in this folder\n\n${listing(folder)}` : read(path);
}

function place(page: string): string {
  const file = resolve(PAGES, page);
  mkdirSync(dirname(file), { recursive: true });
  return file;
}

/** Writes the pages into PAGES, and returns the file that each one shows. */
export function collectPages(): Map<string, string> {
  rmSync(PAGES, { recursive: true, force: true });
  // Each page becomes a Vue component, which imports Vue.
  symlinkSync(resolve(ROOT, 'site/node_modules'), place('node_modules'));
  const paths = new Set([INDEX]);
  for (const path of paths) {
    const markdown = markdownOf(path);
    writeFileSync(place(pageOf(path)), markdown);
    for (const token of parse(markdown).flatMap((block) => block.children ?? [])) {
      const href = token.attrGet('href') ?? token.attrGet('src');
      const target = href === null ? undefined : follow(path, String(href));
      if (!target) continue;
      if (token.type === 'image') cpSync(resolve(ROOT, target.path), place(imageOf(target.path)));
      else paths.add(target.path);
    }
  }
  return new Map([...paths].map((path) => [pageOf(path), path]));
}
