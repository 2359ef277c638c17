"""Kubernetes operator for EvenToNight resources, also used as a library by the local stack."""
