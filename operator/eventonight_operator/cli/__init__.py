"""The kubectl plugin and the commands it runs inside the operator pod."""
