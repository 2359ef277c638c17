"""Live: what is stored for a user reaches their sockets at once, in order, on any replica."""
