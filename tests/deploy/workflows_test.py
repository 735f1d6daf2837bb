"""actionlint accepts the workflows of GitHub Actions. It also runs ShellCheck on their scripts."""
import os
import re
import subprocess
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent


class Workflows(unittest.TestCase):
    def test_actionlint_finds_no_problem(self):
        tools = Path(subprocess.check_output([HERE / 'tools.sh', 'actionlint'], text=True).strip())
        workflows = sorted((HERE.parents[1] / '.github/workflows').glob('*.y*ml'))
        self.assertLessEqual({'ci.yml', 'release.yml'}, {one.name for one in workflows})
        ended = subprocess.run([tools / 'bin/actionlint', *workflows], capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)

    def test_the_release_names_only_files_that_exist(self):
        root = HERE.parents[1]
        named = re.findall(r'\b(?:deploy|tests)/[\w./-]+', (root / '.github/workflows/release.yml').read_text())
        self.assertIn('deploy/package.sh', named)
        for name in named:
            self.assertTrue(os.access(root / name, os.X_OK if name.endswith('.sh') else os.R_OK), name)


if __name__ == '__main__':
    unittest.main()
