// Renders pages that are written for GitHub: it adapts their links, makes tabs of their examples, and keeps Vue out of their text.
import { posix } from 'node:path';
import type { MarkdownRenderer } from 'vitepress';
import { imageOf, pageOf } from './pages.ts';
import { follow } from './repository.ts';

type Token = ReturnType<MarkdownRenderer['parse']>[number];

const TABS: Record<string, string> = { python: 'Python', typescript: 'TypeScript', ts: 'TypeScript', js: 'JavaScript', go: 'Go' };

/** Points each link and image at its place on the site. `origins` has the file that each page shows. */
export function links(md: MarkdownRenderer, origins: Map<string, string>): void {
  md.core.ruler.push('repository-links', ({ tokens, env }) => {
    const page: string = env.relativePath;
    const origin = origins.get(page);
    if (!origin) return;
    for (const token of tokens.flatMap((block) => block.children ?? [])) {
      const [attribute, placeOf] = token.type === 'image' ? ['src', imageOf] : ['href', pageOf];
      const href = token.attrGet(attribute);
      const target = href === null || href.startsWith('#') ? undefined : follow(origin, href);
      if (target) token.attrSet(attribute, `./${posix.relative(posix.dirname(page), placeOf(target.path))}${target.hash}`);
    }
  });
}

const tabOf = (token: Token | undefined) => (token?.type === 'fence' ? TABS[token.info.trim()] : undefined);
const isComment = (token: Token) => token.type === 'html_block' && /^\s*<!--((?!-->).)*-->\s*$/s.test(token.content);

/** Shows consecutive code blocks in different languages of the client libraries as tabs. */
export function tabs(md: MarkdownRenderer): void {
  md.core.ruler.push('language-tabs', (state) => {
    const tokens = state.tokens.filter((token) => !isComment(token));
    for (let at = 0; at < tokens.length; at++) {
      const names: string[] = [];
      for (let name; (name = tabOf(tokens[at + names.length])) && !names.includes(name); ) names.push(name);
      if (names.length < 2) continue;
      const blocks = tokens.slice(at, at + names.length);
      for (const block of blocks) block.info = `${block.info.trim()} [${tabOf(block)}]`;
      const open = new state.Token('container_code-group_open', 'div', 1);
      const close = new state.Token('container_code-group_close', 'div', -1);
      tokens.splice(at, blocks.length, open, ...blocks, close);
      at += blocks.length + 1;
    }
    state.tokens = tokens;
  });
}

/** Vue would evaluate `{{ … }}`, as in a quoted Helm template. VitePress protects only code blocks. */
export function literalBraces(md: MarkdownRenderer): void {
  for (const type of ['text', 'code_inline']) {
    const render = md.renderer.rules[type]!;
    md.renderer.rules[type] = (...args) => render(...args).replaceAll('{{', '{&#123;');
  }
}
