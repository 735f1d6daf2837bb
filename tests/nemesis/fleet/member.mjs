// The processes of a subject on one host.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { isAlive } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { secret } from '../lib/boot.mjs';
import { request } from '../lib/http.mjs';
import { ports } from './subjects.mjs';

function familyOf(pid) {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return [pid, ...children.map(Number).flatMap(familyOf)];
}

export class Member {
  /** `slot` is the number of its `server` line in the balancer's file. */
  constructor(trial, host, slot, variables) {
    const { subject, packageFolder } = trial;
    Object.assign(this, { subject, host, name: host.name, serviceAddress: `10.0.0.${slot}` });
    trial.site.forward(this.serviceAddress, host.address);
    const env = { ...subject.variables, GOSSAMER_CLUSTER_NAME: this.name, ...variables };
    this.process = host.spawn(subject.command(packageFolder), env);
    // A frozen child cannot notice the end of its parent.
    process.prependOnceListener('exit', () => this.kill());
  }

  async ready() {
    if (this.subject.usesRedis) await this.process.says('the application listens');
    else await waitFor(() => this.probe('/readyz').catch(() => false), () => `${this.name} to be ready\n${this.process.tail()}`);
  }

  async #request(port, path, options) {
    const { status, body } = await request(port, path, { host: this.serviceAddress, ...options });
    assert.ok(status === 200, `${status} ${body}`);
    return body;
  }

  /** Returns the text of an operators' route, and rejects unless its status is 200. */
  probe(path) { return this.#request(ports.ops, path); }

  /** Calls the API without the balancer, and rejects if the answer lacks a member. */
  async call(route, body = {}) {
    const options = { method: 'POST', headers: { authorization: `Bearer ${secret}` }, body: JSON.stringify(body) };
    const answer = JSON.parse(await this.#request(ports.clients, `/api/v1/${route}`, options));
    assert.notEqual(answer.complete, false, `no answer from ${answer.missing}`);
    return answer;
  }

  /** Signals the process and its descendants. */
  signal(name) {
    if (!this.process.alive()) return;
    for (const pid of familyOf(this.process.pid).filter(isAlive).reverse()) process.kill(pid, name);
  }

  /** As in a container, no process gets to see the end of another. */
  kill() {
    this.signal('SIGSTOP');
    this.signal('SIGKILL');
  }
}
