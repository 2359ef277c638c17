"""Search logic without I/O: parameter parsing, tokenization, matching and scoring."""
