"""The reconcile loop of one EvenToNight resource: scheduling, status reporting and deletion."""
