// This uses the member that release 0.6 adds to the types of gossamer-client, and must compile.
import type { Page } from 'gossamer-client';

export const isCut = (page: Page): boolean => page.more ?? false;
