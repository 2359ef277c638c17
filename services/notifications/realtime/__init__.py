"""Socket.IO server that delivers stored notifications in order, from any replica."""
