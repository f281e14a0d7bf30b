# Dynamic configuration of Temporal. The server does not start without this file.
{}
