#!/bin/sh
# Starts the daemons of this machine, or gives them the changed files of /etc/proffer. Tasks keep running. Run it as root.
set -eu
cd /etc/proffer
chmod 755 .
if [ -f master.conf ]; then
	id proffer >/dev/null 2>&1 || useradd --system --shell /usr/sbin/nologin proffer
	chown proffer master*
fi
for daemon in master agent; do
	[ -f $daemon.conf ] || continue
	unit=proffer-$daemon.service
	install -m 644 $unit /etc/systemd/system/
	systemctl daemon-reload
	systemctl -q enable $unit
	# A reload reads users and certificates, but no flags.
	action=reload-or-restart
	cat $daemon.conf $unit | cmp -s - .$daemon-applied || action=restart
	# A member of etcd is ready only when another one runs.
	! grep -q '^etcd-cluster' $daemon.conf || action="$action --no-block"
	systemctl $action $unit
	cat $daemon.conf $unit >.$daemon-applied
done
