// The default theme, in which the reader's choice of a language holds for the tabs of every page.
import { inBrowser, onContentUpdated, type Theme } from 'vitepress';
import DefaultTheme from 'vitepress/theme';
import './style.css';

const CHOICE = 'rustqueue-manual-language';

function showChosenLanguage(): void {
  for (const group of document.querySelectorAll('.vp-code-group')) {
    const labels = [...group.querySelectorAll<HTMLLabelElement>('.tabs label')];
    const chosen = labels.findIndex((label) => label.textContent === localStorage.getItem(CHOICE));
    if (chosen < 0) continue;
    group.querySelectorAll('input').forEach((input, at) => (input.checked = at === chosen));
    group.querySelectorAll('.blocks > div').forEach((block, at) => block.classList.toggle('active', at === chosen));
  }
}

function choose({ target }: Event): void {
  if (!(target instanceof HTMLInputElement) || !target.matches('.vp-code-group input')) return;
  const label = target.labels![0]!;
  const before = label.getBoundingClientRect().top;
  localStorage.setItem(CHOICE, label.textContent);
  showChosenLanguage();
  // The examples above may have changed their height.
  scrollBy(0, label.getBoundingClientRect().top - before);
}

export default {
  extends: DefaultTheme,
  setup() {
    if (!inBrowser) return;
    addEventListener('change', choose);
    onContentUpdated(showChosenLanguage);
  },
} satisfies Theme;
