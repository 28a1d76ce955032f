// Makes the sidebar from the manual's index. Each heading there is a group, and the first link of each list item is a page.
import type { DefaultTheme } from 'vitepress';
import { pageOf } from './pages.ts';
import { follow, INDEX, parse, read } from './repository.ts';

export function sidebar(): DefaultTheme.SidebarItem[] {
  const groups: DefaultTheme.SidebarItem[] = [];
  const blocks = parse(read(INDEX));
  for (const [at, block] of blocks.entries()) {
    if (block.type === 'heading_open' && block.tag === 'h2') {
      groups.push({ text: blocks[at + 1]?.content, collapsed: groups.length >= 2, items: [] });
    } else if (block.type === 'list_item_open') {
      const words = blocks[at + 2]?.children ?? [];
      const start = words.findIndex((word) => word.type === 'link_open');
      const end = words.findIndex((word) => word.type === 'link_close');
      const target = start < 0 ? undefined : follow(INDEX, String(words[start]?.attrGet('href')));
      if (!target) throw new Error(`${INDEX}:${(block.map?.[0] ?? 0) + 1}: a list item needs a link to a page that exists`);
      const text = words.slice(start, end).map((word) => word.content).join('');
      groups.at(-1)?.items?.push({ text, link: `/${pageOf(target.path)}${target.hash}` });
    }
  }
  return groups;
}
