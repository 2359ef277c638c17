"""Process utilities: settings, logging, TLS, backoff and timestamps."""
