import { readdirSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Page } from 'playwright-core';

/** The dashboard screenshots in the docs; only `npm run screenshots` writes them. */
const IN_DOCUMENTS = resolve(import.meta.dirname, '../../docs/images');
/** An optional directory for PNG copies, for inspection. */
const FOLDER = process.env.HOODCLOUD_SCREENSHOTS;
const WRITES_DOCUMENTS = process.env.HOODCLOUD_WRITE_SCREENSHOTS === '1';
export const TAKES_SCREENSHOTS = Boolean(FOLDER) || WRITES_DOCUMENTS;
/** Longer pages are cropped; a screenshot need not show every row. */
const MOST_PIXELS = 2400;

/**
 * Takes a screenshot if screenshots were requested, and otherwise does nothing.
 * @param options `whole` includes the content below the viewport
 */
export async function screenshot(
  page: Page,
  name: string,
  { whole = true }: { readonly whole?: boolean } = {},
): Promise<void> {
  if (FOLDER) await page.screenshot({ path: join(FOLDER, `${name}.png`), fullPage: whole });
  if (!WRITES_DOCUMENTS) return;
  await mkdir(IN_DOCUMENTS, { recursive: true });
  await writeFile(join(IN_DOCUMENTS, `${name}.webp`), await webp(page, whole));
}

/** As WebP, half as large as PNG; Playwright knows PNG and JPEG only. */
async function webp(page: Page, whole: boolean): Promise<Buffer> {
  const session = await page.context().newCDPSession(page);
  const { cssContentSize, cssLayoutViewport: seen } = await session.send('Page.getLayoutMetrics');
  const height = whole ? Math.min(cssContentSize.height, MOST_PIXELS) : seen.clientHeight;
  const { data } = await session.send('Page.captureScreenshot', {
    format: 'webp',
    quality: 78,
    captureBeyondViewport: true,
    clip: { x: 0, y: 0, width: cssContentSize.width, height, scale: 1 },
  });
  await session.detach();
  return Buffer.from(data, 'base64');
}

/** The names of the screenshots in the docs. */
export function documentedScreenshots(): readonly string[] {
  return readdirSync(IN_DOCUMENTS)
    .filter((file) => file.endsWith('.webp'))
    .map((file) => file.replace(/\.webp$/, ''))
    .sort();
}
