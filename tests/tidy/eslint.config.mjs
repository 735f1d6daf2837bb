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
  { ignores: ['**/web/**', 'gateway/client_module/**'], languageOptions: { globals: globals.nodeBuiltin } },
  // The client module runs in users' browsers, which may be old.
  { files: ['gateway/client_module/**'], languageOptions: { ecmaVersion: 2020, globals: globals['shared-node-browser'] } },
  { files: ['**/*.cjs'], languageOptions: { globals: globals.node } },
  { files: ['**/web/**', 'tests/browser/**'], languageOptions: { globals: globals.browser } },
];
