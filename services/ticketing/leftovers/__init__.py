"""The review of the devices, links, codes and guests that team members leave behind."""
