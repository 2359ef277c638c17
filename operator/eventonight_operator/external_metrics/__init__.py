"""Serves the Kubernetes external metrics API for HorizontalPodAutoscalers."""
