// ESLint's rules for web/ and for the npm package. tsc checks names and types.
const { recommended } = require('@eslint/js').configs;

const parsesMarkup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'createContextualFragment', 'srcdoc'];

module.exports = [{
  files: ['**/*.js', '**/*.mjs'],
  rules: {
    ...recommended.rules,
    'no-undef': 'off',
    'no-eval': 'error',
    'no-new-func': 'error',
    'no-var': 'error',
    'no-restricted-properties': ['error', ...parsesMarkup.map((property) => ({ property, message: 'Use h(), so that text stays text.' }))],
    eqeqeq: 'error',
    'prefer-const': 'error',
    'max-lines': ['error', 300],
  },
}];
