// Reads the repository's files, and follows links between them as GitHub does. Every path is relative to the repository's root.
import { readFileSync, statSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import MarkdownIt from 'markdown-it';

export const ROOT = resolve(import.meta.dirname, '../..');
export const INDEX = 'docs/README.md';

export const read = (path: string): string => readFileSync(resolve(ROOT, path), 'utf8');
export const parse = (markdown: string) => new MarkdownIt({ html: true }).parse(markdown, {});

export interface Target {
  path: string;
  /** The anchor with its `#`, or nothing. */
  hash: string;
}

/** Where a link in the file `from` leads, if that's in the repository. A folder stands for its README, even if it has none. */
export function follow(from: string, href: string): Target | undefined {
  if (URL.canParse(href)) return undefined;
  const [file, anchor] = href.split('#');
  const hash = anchor ? `#${anchor}` : '';
  if (!file) return { path: from, hash };
  const path = posix.join(posix.dirname(from), decodeURI(file));
  const found = path.startsWith('../') ? undefined : statSync(resolve(ROOT, path), { throwIfNoEntry: false });
  if (!found) return undefined;
  return { path: found.isDirectory() ? posix.join(path, 'README.md') : path, hash };
}
