// The search runs in the browser, on an index of the manual's sections. VitePress sends these functions there as source text, so
// they can't use anything else in this file.
import type { DefaultTheme } from 'vitepress';

export const search: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  // Source files and the READMEs beside them would bury the manual.
  _render: (source, env, md) => (/^repository\/(?!CHANGELOG)|\.\w+\.md$/.test(env.relativePath) ? '' : md.render(source, env)),
  miniSearch: {
    options: {
      // A name such as E_THROTTLED is indexed whole and in its parts.
      tokenize: (text) =>
        (text.match(/[\p{L}\p{N}_]+/gu) ?? []).flatMap((word) => (word.includes('_') ? [word, ...word.split('_')] : word)),
    },
    searchOptions: {
      tokenize: (text) => text.match(/[\p{L}\p{N}_]+/gu) ?? [],
      combineWith: 'AND',
      // 409 is no misspelling of 429, nor one error code of another.
      fuzzy: (term) => /^\p{L}{5,}$/u.test(term) && 0.2,
      // Most readers want a guide, or for an error code a table of errors. The libraries' references say everything three times.
      boostDocument: (id, term) => {
        if (term.startsWith('e_') && id.includes('#errors')) return 5;
        if (/\/(contributing|repository)\//.test(id)) return 0.2;
        if (/\/reference\/(python|typescript|go)\./.test(id)) return 0.5;
        return id.includes('/guides/') ? 1.5 : 1;
      },
    },
  },
};
