import type { Page } from "playwright-core"

/** Finds a panel of the page by its title. */
export const panel = (page: Page, name: string) =>
  page.locator(".panel", { has: page.getByRole("heading", { name, exact: true }) })
