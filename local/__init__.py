"""Launcher for the local stack: all of EvenToNight as supervised processes on one machine."""
