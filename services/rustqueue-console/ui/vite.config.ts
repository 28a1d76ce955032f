// Relative addresses, so that the page works under any path of a proxy; every asset a file of its own, so that a policy of `default-src 'self'` allows it.
import react from "@vitejs/plugin-react";
import { readFileSync } from "node:fs";
import { defineConfig } from "vitest/config";

const { version } = JSON.parse(readFileSync(new URL("package.json", import.meta.url), "utf8")) as { version: string };

export default defineConfig({
  base: "./",
  plugins: [react()],
  define: { __VERSION__: JSON.stringify(version) },
  build: { outDir: "../../../build/ui", emptyOutDir: true, assetsInlineLimit: 0, modulePreload: { polyfill: false }, chunkSizeWarningLimit: 1200 },
  css: { preprocessorOptions: { scss: { quietDeps: true } } },
  server: { host: "127.0.0.1", proxy: { "/api": process.env.CONSOLE ?? "http://127.0.0.1:4180" } },
  test: { include: ["src/**/*.test.ts"], environment: "node" },
});
