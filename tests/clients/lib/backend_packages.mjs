// The packages that tests/backend needs. They are installed with those of this folder, where Node would not look for them.
export { ref } from '@vue/reactivity';
export { default as Ajv } from 'ajv/dist/2020.js';
export { CompactSign, SignJWT, exportJWK, exportSPKI, generateKeyPair } from 'jose';
export { default as io17 } from 'sio17';
export { Webhook } from 'standardwebhooks';
