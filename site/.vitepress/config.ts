// The manual as a site. scripts/site builds it.
import { resolve } from 'node:path';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { links, literalBraces, tabs } from './markdown.ts';
import { sidebar } from './navigation.ts';
import { collectPages, PAGES } from './pages.ts';
import { read, ROOT } from './repository.ts';
import { search } from './search.ts';

const origins = collectPages();

export default defineConfig({
  title: 'RustQueue',
  description: 'The manual of RustQueue, a durable job queue',
  base: process.env.SITE_BASE ?? '/',
  srcDir: PAGES,
  outDir: resolve(ROOT, 'build/site'),
  cacheDir: resolve(ROOT, 'build/site-cache'),
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  metaChunk: true,
  // tests/site checks every link of the result, and its anchor too.
  ignoreDeadLinks: true,
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true },
    linkify: false,
    config: (md) => md.use(links, origins).use(tabs).use(literalBraces),
  },
  themeConfig: {
    siteTitle: `RustQueue ${read('version.txt').trim()}`,
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: 'local', options: search },
  },
  // The search index is one large file, which loads when somebody opens the search.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
});
