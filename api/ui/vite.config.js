import { readdirSync, readFileSync } from 'node:fs';
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

// A node serves the page and its files only at /, as /?f=NAME. So they need no
// further route, and the page works behind any path. Vite knows this for style
// sheets and fonts, but not for imports between scripts.
const imports = {
  name: 'windrow-imports',
  enforce: 'post',
  generateBundle(_, files) {
    for (const f of Object.values(files))
      if (f.code) f.code = f.code.replace(/(["'`])\.\/(app-[\w-]+\.js)\1/g, '$1./?f=$2$1');
  },
  // The browser starts to load the shared scripts and the font before it has read
  // the files that need them.
  transformIndexHtml(_, { bundle }) {
    const files = Object.values(bundle ?? {});
    const link = (attrs, wanted) =>
      files
        .filter(wanted)
        .map((f) => ({ tag: 'link', attrs: { ...attrs, crossorigin: true, href: `?f=${f.fileName}` } }));
    return [
      ...link({ rel: 'modulepreload' }, (f) => ['base', 'rolldown-runtime'].includes(f.name)),
      ...link({ rel: 'preload', as: 'font', type: 'font/woff2' }, (f) => f.fileName.endsWith('.woff2')),
    ];
  },
};

// Lucide's component builds each icon from data while the page is shown, which
// took a tenth of the time until the first view. Here it becomes plain markup.
const icons = {
  name: 'windrow-icons',
  enforce: 'pre',
  transform(code, id) {
    if (!/@lucide[\\/]svelte[\\/]dist[\\/]icons[\\/][\w-]+\.svelte$/.test(id)) return undefined;
    const { node, size } = JSON.parse(code.match(/__iconData = ({.*});/)[1]);
    const parts = node.map(
      ([tag, attrs]) =>
        `<${tag} ${Object.entries(attrs)
          .map(([k, v]) => `${k}="${v}"`)
          .join(' ')} />`,
    );
    return `<script>let { size = 16 } = $props();</script>
<svg xmlns="http://www.w3.org/2000/svg" width={size} height={size} viewBox="0 0 ${size} ${size}" fill="none" stroke="currentColor" stroke-width="1.75" stroke-linecap="round" stroke-linejoin="round" aria-hidden="true">${parts.join('')}</svg>`;
  },
};

// licenses.txt has the notices of all packages whose code or files are in the bundle. packaging/sbom
// reads its lines "package NAME VERSION - LICENSE". Vite's own list lacks workers and fonts.
const bundled = new Set();
const collect = () => ({
  name: 'windrow-bundled',
  generateBundle(_, files) {
    for (const id of Object.values(files).flatMap((f) => f.moduleIds ?? f.originalFileNames)) {
      const folder = id.replaceAll('\\', '/').match(/^[^\0]*node_modules\/(@[^/]+\/)?[^/]+/);
      if (folder) bundled.add(folder[0]);
    }
  },
});
const notice = (folder) => {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
  const texts = readdirSync(folder)
    .filter((f) => /^(licen[cs]e|notice)/i.test(f))
    .sort()
    .map((f) => readFileSync(`${folder}/${f}`, 'utf8'));
  if (!texts.length) throw new Error(`${name} has no license file`);
  return `package ${name} ${version} - ${license ?? UNDECLARED[name]}\n\n${texts.join('\n').split('# Licenses of bundled dependencies')[0].trim()}\n`; // Vite's own dependencies follow
};
const UNDECLARED = { 'svelte-toolbelt': 'MIT', runed: 'MIT' }; // they have only the text
// dagre's file contains graphlib, and the two tools add helpers of their own.
const INLINED = ['@dagrejs/graphlib', 'vite', 'rolldown'].map((name) => `node_modules/${name}`);
const licenses = {
  name: 'windrow-licenses',
  generateBundle() {
    const notices = [...new Set([...bundled, ...INLINED].map(notice))].sort();
    this.emitFile({
      type: 'asset',
      fileName: 'licenses.txt',
      source: ['The web UI of Windrow contains these packages.\n', ...notices].join('\n'),
    });
  },
};

// What all places use is one script. Most places have another one, so that the
// first view needs only its own, and so do the libraries for charts and graphs.
// Tasks, runs and workflows share so much that they have one script together: a
// browser would find out one after the other which further scripts it needs.
const BASE = /src[\\/](base|frame|start|places|App)\b|node_modules[\\/](?!uplot|@dagrejs)/;
// The script that loads the others must not wait for them.
const FIRST = /src[\\/](main|pages)\.js|preload-helper/;
const WORK = /src[\\/](tasks|run|workflows)[\\/]/;

// All names contain a hash.
export default defineConfig({
  plugins: [icons, svelte(), imports, collect(), licenses],
  experimental: { renderBuiltUrl: (name) => `?f=${name}` },
  // The layout of graphs.
  worker: {
    format: 'es',
    plugins: () => [collect()],
    rolldownOptions: { output: { entryFileNames: 'app-[hash].js', chunkFileNames: 'app-[hash].js' } },
  },
  build: {
    target: 'es2022',
    cssTarget: ['chrome123', 'firefox121', 'safari17.5'], // for light-dark()
    modulePreload: false,
    cssCodeSplit: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      output: {
        entryFileNames: 'app-[hash].js',
        chunkFileNames: 'app-[hash].js',
        assetFileNames: 'app-[hash][extname]',
        codeSplitting: {
          groups: [
            { name: 'first', test: FIRST, priority: 2 },
            { name: 'base', test: BASE, priority: 1 },
            { name: 'work', test: WORK },
          ],
        },
      },
    },
  },
});
