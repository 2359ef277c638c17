"""The frontend service: serves the web app's files and HTML pages, and the sale health report."""
