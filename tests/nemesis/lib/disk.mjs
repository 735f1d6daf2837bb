// The folder in which the nodes of a trial keep their state, their control sockets and a SQLite store.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export class Disk {
  #size_bytes;

  constructor(trialFolder) {
    this.folder = path.join(trialFolder, 'disk');
    mkdirSync(this.folder, { mode: 0o700 });
  }

  pathOf(name) { return path.join(this.folder, name); }

  /** Makes the folder a tmpfs. Each plan has a mount namespace of its own, so no other process sees it. */
  mount(size_bytes) {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size_bytes},mode=700`, 'tmpfs', this.folder]);
    this.#size_bytes = size_bytes;
  }

  unmount() {
    if (this.#size_bytes) execFileSync('umount', ['--lazy', this.folder]);
  }

  /** Takes all free space, and returns the function that gives it back. */
  fill() {
    const { blocks, bsize } = statfsSync(this.folder);
    assert.equal(blocks * bsize, this.#size_bytes, 'only the small disk of a trial may be filled');
    const filler = this.pathOf('filler');
    assert.throws(() => writeFileSync(filler, Buffer.alloc(this.#size_bytes + 1)), { code: 'ENOSPC' });
    return () => rmSync(filler);
  }
}

/** Removes a folder as a logout does, or only its files as a cleaner does. Returns the number of Unix sockets among them. */
export function clean(folder, { keepsFolders }) {
  if (!existsSync(folder)) return 0;
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => !entry.isDirectory());
  if (keepsFolders) for (const file of files) rmSync(path.join(file.parentPath, file.name), { force: true });
  else rmSync(folder, { recursive: true, maxRetries: 3 });
  return files.filter((file) => file.isSocket()).length;
}
