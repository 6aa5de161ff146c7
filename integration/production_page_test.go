package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// Three machines get the page's configuration and commands. One of them loses its data disk. Later all three are
// replaced by empty machines, which get only the saved secrets and the archive.
func TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	typed := func(title string) []string { return onHosts(chapterOf(t, productionPage, title).Blocks, on) }
	setUp, restore := typed(threeMachines), typed("Restore after losing all disks")
	install := slices.IndexFunc(setUp, startsWith("on n1 'install "))
	start := slices.IndexFunc(setUp, startsWith("on n1 'systemctl "))
	disaster := slices.IndexFunc(restore, startsWith("on n1 'edri restore "))
	if install < 0 || start < install || disaster < 0 {
		t.Fatal("the page has other commands than this test expects")
	}
	installSecrets := slices.Concat([]string{
		"for n in n1 n2 n3; do cp -r certs/$n hosts/$n/home/tls && cp backup.key hosts/$n/home; done",
	}, setUp[install:start])
	const (
		order = "edri events append --tls trust --token-file shop.token --type order.placed --stream order/1 --data "
		read  = "edri events query --tls trust --token-file ann.token --stream order/1 --consistency linearizable"
	)
	commands := slices.Concat(setUp[:install], installSecrets, setUp[start:len(setUp)-1], withItsActs(setUp[len(setUp)-1]),
		typed("Check the backup"), typed("Create tokens"),
		[]string{order + "first-order", anonymousIsRefused, "lose n3"},
		incident(t, "lost-disk.md", ""), // the secrets have survived
		[]string{
			"until [ $(edri cluster status | grep -c ' yes$') = 3 ]; do sleep 0.2; done",
			"grep -rq first-order hosts/n1/lib && grep -q AGE-SECRET-KEY backup.key",
			"! grep -rlF -e AGE-SECRET-KEY -e 'PRIVATE KEY' -f shop.token -f ann.token hosts/*/lib /mnt/backup",
			order + "last-order", // only the stop takes it to the archive in time
		},
		restore[:disaster],
		[]string{
			"! grep -rl -e first-order -e last-order hosts/*/lib /mnt/backup",
			"cp hosts/n1/etc/edri.yaml n1.yaml && cp hosts/n2/etc/edri.yaml n2.yaml && cp hosts/n3/etc/edri.yaml n3.yaml",
			"rm -r hosts/*/{etc,lib,home}/* && for n in n1 n2 n3; do mv $n.yaml hosts/$n/etc/edri.yaml; done",
			"! edri restore --archive /mnt/backup/edri --data-dir without-key",
		},
		installSecrets, restore[disaster:],
		[]string{
			read + " | grep first-order", read + " | grep last-order", anonymousIsRefused,
			"until [ $(edri cluster status | grep -c ' yes$') = 3 ]; do sleep 0.2; done",
			"mv /mnt/backup/edri /mnt/backup/unmounted", order + "stranded-order",
		},
		restore[:disaster],
		[]string{"grep -rl stranded-order hosts/*/lib"}, // a stop that could not finish keeps its disk
	)
	inOwnMount := strings.NewReplacer("/mnt/backup", "/run/backup") // testdata/machines.sh mounts /run for all hosts
	for i := range commands {
		commands[i] = inOwnMount.Replace(commands[i])
	}
	newMachines(t, inOwnMount.Replace(productionConfig(t))).runOnMachines(t, commands)
}
