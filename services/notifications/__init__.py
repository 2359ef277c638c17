"""Notifications service: the in-app list, Socket.IO delivery, email and web push."""
