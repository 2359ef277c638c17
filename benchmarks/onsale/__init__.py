"""An on-sale under realistic conditions: slow outside services, replicas and other traffic."""
