"""The state directory of the local stack: paths, secrets and the provisioning inventory."""
