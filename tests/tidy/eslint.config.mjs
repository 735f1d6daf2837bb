// Patterns are relative to the root of the repository, where tidy.py runs ESLint.
import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    rules: {
      eqeqeq: ['error', 'smart'],
      'max-len': ['error', { code: 130 }],
      'no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  {
    // The npm packages run on Node 18, and so do their tests and the helpers of those.
    ignores: ['tests/{bench,browser,tidy}/**'],
    rules: {
      'no-restricted-properties': ['error', ...['toReversed', 'toSorted', 'toSpliced', 'groupBy', 'withResolvers', 'fromAsync']
        .map((property) => ({ property, message: 'Node 18 lacks it.' }))],
    },
  },
  { ignores: ['**/web/**', 'gateway/client_module/**'], languageOptions: { globals: globals.nodeBuiltin } },
  { files: ['gateway/client_module/**'], languageOptions: { globals: globals['shared-node-browser'] } },
  { files: ['**/*.cjs'], languageOptions: { globals: globals.node } },
  { files: ['**/web/**', 'tests/browser/**'], languageOptions: { globals: globals.browser } },
];
