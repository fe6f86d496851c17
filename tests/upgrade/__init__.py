"""The upgrade trial. `__main__.py` describes it."""
