# The fast checks of `make lint`. They use the tools in .venv, so the versions always match.
repos:
  - repo: local
    hooks:
      - id: format
        name: format
        entry: .venv/bin/ruff format --check
        language: system
        types: [python]
      - id: lint
        name: lint
        entry: .venv/bin/ruff check
        language: system
        types: [python]
      - id: imports
        name: import contracts
        entry: .venv/bin/lint-imports --no-cache --config pyproject.toml
        language: system
        pass_filenames: false
        files: \.py$
      - id: types
        name: types
        entry: .venv/bin/mypy --no-error-summary
        language: system
        pass_filenames: false
        files: \.py$
