# The settings of this node. 'edri-server run --help' explains them all.
# Restart the node after a change.

# A cluster of one, which only this machine can reach.
node-id: n1
data-dir: /var/lib/edri
listen: 127.0.0.1:7420
raft-listen: 127.0.0.1:7421
peers: [n1=127.0.0.1:7421]

# For a cluster of three, change these settings before the first start, because the data
# directory remembers its cluster. 'edri certs create' makes the folder for tls.
#
# tls: /etc/edri/tls
# listen: 10.0.0.1:7420
# raft-listen: 10.0.0.1:7421
# peers: [n1=10.0.0.1:7421, n2=10.0.0.2:7421, n3=10.0.0.3:7421]

# The archive is a continuous backup, from which you can restore to any second. Give all nodes the
# same bucket, and put its keys into /var/lib/edri/secrets/bucket.key:
#
# archive: s3://backups/edri?endpoint=https://s3.example.org
# archive-secret: bucket.key
# backup-key: backup.key
#
# Or name an existing folder that all nodes share. Under systemd, add ReadWritePaths=-/mnt/backup
# with 'systemctl edit edri'.
#
# archive: /mnt/backup/edri
