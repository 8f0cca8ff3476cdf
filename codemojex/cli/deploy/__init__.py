"""The `deploy` command. `plan` checks the machine and changes nothing; `install` applies the plan, or rolls it back."""
