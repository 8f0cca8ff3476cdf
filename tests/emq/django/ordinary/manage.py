"""This project sets its currency here, as others load a `.env` file or install a settings importer."""

import os
import sys

if __name__ == "__main__":
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
    import shop

    shop.CURRENCY = "EUR"
    from django.core.management import execute_from_command_line

    execute_from_command_line(sys.argv)
