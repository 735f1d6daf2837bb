// A self-signed certificate for 127.0.0.1 with its key, which serves as a server's `key` and `cert`, and as a client's `ca`.
import { execFileSync } from 'node:child_process';
import { patience_ms } from '../clients/lib/server.mjs';

const request = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-',
  '-subj', '/CN=localhost', '-addext', 'subjectAltName=IP:127.0.0.1'];

export const pem = execFileSync('openssl', request, { encoding: 'utf8', stdio: 'pipe', timeout: patience_ms });
